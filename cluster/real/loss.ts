/** Ends a run that has lost something of Faultline's own, such as a host or a helper container. */
import type { Stage } from "../../core/place.ts";
import { HOST_LOST } from "../../core/runner/lost-host.ts";
import { within } from "../within.ts";

/** A call to what is lost fails a little before the loss is announced. */
const ANNOUNCEMENT_MS = 2_000;

/**
 * Makes the stage end at once when `lost` resolves to its sentence, and say so. `afterDrive` is called when the work has
 * ended or was abandoned, and may fail because of the loss.
 */
export function endAtLoss<Api>(
  stage: Stage<Api>,
  lost: Promise<string>,
  afterDrive: (isLost: boolean) => Promise<void>,
): Stage<Api> {
  let isLost = false;
  let isOver = false;
  const loss = lost.then((reason) => {
    isLost = true;
    if (!isOver) stage.runtime.trace(HOST_LOST, { reason });
    return undefined;
  });
  const [drive, observed] = [stage.drive.bind(stage), stage.observed.bind(stage)];
  stage.drive = async (...order) => {
    try {
      const stuck = await Promise.race([drive(...order), loss]);
      await afterDrive(isLost);
      return stuck;
    } catch (error) {
      await within(ANNOUNCEMENT_MS, loss);
      if (!isLost) throw error;
      return undefined;
    } finally {
      isOver = true;
    }
  };
  // A machine that shuts down ends its nodes first, so no end can be blamed on a node.
  stage.observed = () => (isLost ? { ...observed(), nodeEnds: [] } : observed());
  return stage;
}
