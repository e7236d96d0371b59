"""Dies for lack of io_uring, with a dump that hides the reason."""
import ctypes, sys
ctypes.CDLL(None).syscall(425, 0, 0)
sys.exit("fatal: no ring" + "\nframe" * 40)
