# Three members of the Raft KV, each with a volume of its own.
apiVersion: v1
kind: Service
metadata:
  name: raftkv
spec:
  clusterIP: None
  # The members must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    app: raftkv
  ports:
    - name: client
      port: 2379
    - name: peer
      port: 2380
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftkv
spec:
  serviceName: raftkv
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: raftkv
  template:
    metadata:
      labels:
        app: raftkv
    spec:
      containers:
        - name: raftkv
          image: localhost/raftkv:1
          env:
            - name: POD
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: SERVICE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['app']
            - name: DOMAIN
              value: $(SERVICE).$(NAMESPACE).svc.cluster.local
          args:
            - start
            - --name=$(POD)
            - --data-dir=/var/lib/raftkv/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(POD).$(DOMAIN):2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(POD).$(DOMAIN):2380
            - --initial-cluster=raftkv-0=http://raftkv-0.$(DOMAIN):2380,raftkv-1=http://raftkv-1.$(DOMAIN):2380,raftkv-2=http://raftkv-2.$(DOMAIN):2380
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
          readinessProbe:
            httpGet:
              path: /health
              port: client
            periodSeconds: 2
            timeoutSeconds: 2
          volumeMounts:
            - name: data
              mountPath: /var/lib/raftkv
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
