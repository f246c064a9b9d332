apiVersion: v1
kind: Service
metadata:
  name: shop-gossip
spec:
  clusterIP: None # headless: the name resolves to the addresses of all pods
  publishNotReadyAddresses: true # including pods that are still starting
  selector: { app: shop }
  ports:
    - port: 7527
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 3
  strategy:
    rollingUpdate: { maxUnavailable: 0 } # an old pod stops only when a new one is ready
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      containers:
        - name: shop
          image: shop:1.0 # your image
          command: [python, pod.py]
          env:
            - name: PLASMID_SEEDS
              value: shop-gossip
            - name: PLASMID_SECRETS
              valueFrom:
                secretKeyRef: { name: shop-gossip, key: secret }
            - name: PLASMID_DATA_DIR
              value: /data
          readinessProbe:
            exec: { command: [test, -f, ready] }
            periodSeconds: 1
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - { name: data, emptyDir: {} } # keeps the shared keys when the container restarts
