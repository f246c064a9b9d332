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
  minReadySeconds: 10 # a new pod can join before an old one stops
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
            - name: SEEDS
              value: shop-gossip
            - name: SECRET
              valueFrom:
                secretKeyRef: { name: shop-gossip, key: secret }
