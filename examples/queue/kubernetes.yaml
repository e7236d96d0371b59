# Redis, eight workers and one hunt. Push the image of the Dockerfile beside this file, and put its name in place of
# "faultline" below. Findings end up on the volume faultline-store.
#
#   kubectl create secret generic faultline-queue --from-literal=password=$(openssl rand -hex 16)
#   kubectl apply -f examples/queue/kubernetes.yaml
#   kubectl logs --follow job/faultline-hunt
apiVersion: v1
kind: Service
metadata: { name: faultline-queue }
spec:
  selector: { app: faultline-queue }
  ports: [{ port: 6379 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: faultline-queue }
spec:
  serviceName: faultline-queue
  selector:
    matchLabels: { app: faultline-queue }
  template:
    metadata:
      labels: { app: faultline-queue }
    spec:
      automountServiceAccountToken: false
      containers:
        - name: redis
          image: redis:7
          args:
            [
              redis-server,
              --appendonly,
              "yes",
              --maxmemory-policy,
              noeviction,
              --requirepass,
              $(REDISCLI_AUTH),
            ]
          env:
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef: { name: faultline-queue, key: password }
          readinessProbe:
            exec: { command: [sh, -c, "redis-cli ping | grep -q PONG"] }
          resources:
            requests: { cpu: 500m, memory: 512Mi }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 2Gi }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: faultline-worker }
spec:
  replicas: 8
  selector:
    matchLabels: { app: faultline-worker }
  template:
    metadata:
      labels: { app: faultline-worker }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      containers:
        - name: worker
          image: faultline
          args: [worker, --queue, "redis://faultline-queue:6379", --jobs, "2", --store, /store]
          env:
            - name: FAULTLINE_QUEUE_PASSWORD
              valueFrom:
                secretKeyRef: { name: faultline-queue, key: password }
          resources:
            requests: { cpu: "2", memory: 2Gi }
            limits: { memory: 4Gi }
          volumeMounts: [{ name: store, mountPath: /store }]
      volumes: [{ name: store, emptyDir: {} }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: faultline-store }
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 20Gi }
---
apiVersion: batch/v1
kind: Job
metadata: { name: faultline-hunt }
spec:
  # Exit code 1 is a finding, not a reason to try again.
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      initContainers:
        - name: wait-for-queue
          image: redis:7
          command: [sh, -c, "until redis-cli -h faultline-queue ping; do sleep 2; done"]
      containers:
        - name: coordinator
          image: faultline
          args:
            [
              hunt,
              --queue,
              "redis://faultline-queue:6379",
              --queue-timeout,
              10m,
              --budget,
              1h,
              --keep-going,
              --store,
              /store,
            ]
          env:
            - name: FAULTLINE_QUEUE_PASSWORD
              valueFrom:
                secretKeyRef: { name: faultline-queue, key: password }
          resources:
            requests: { cpu: "1", memory: 2Gi }
          volumeMounts: [{ name: store, mountPath: /store }]
      volumes:
        - name: store
          persistentVolumeClaim: { claimName: faultline-store }
