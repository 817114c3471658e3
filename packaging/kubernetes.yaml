# One Dela node on Kubernetes. Change the image, the host name and the network of your ingress
# controller. The page containers.md in the documentation explains each choice.

# A separate claim, not a volumeClaimTemplate: Kubernetes would replace a deleted one with an empty
# volume, and the node would become another agency.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: dela
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 50Gi
---
apiVersion: v1
kind: Service
metadata:
  name: dela
spec:
  selector:
    app.kubernetes.io/name: dela
  # A node that is not ready must still be reachable by its peers and its staff.
  publishNotReadyAddresses: true
  ports:
    - name: http
      port: 4800
    - name: peers
      port: 4801
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dela
spec:
  # Never run two nodes with the same keys.
  replicas: 1
  # Otherwise an update waits for a pod that is not ready.
  podManagementPolicy: Parallel
  serviceName: dela
  selector:
    matchLabels:
      app.kubernetes.io/name: dela
  template:
    metadata:
      labels:
        app.kubernetes.io/name: dela
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        # The default policy makes the keys group-readable at each start, and delad refuses them.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        # Creates the agency if the volume has none.
        - name: init
          image: &image registry.example/dela:0.6.0
          args: [init]
          env: &environment
            # A subfolder, because the root of a volume belongs to root and may hold lost+found.
            - name: DELA_DATA
              value: /var/lib/dela/data
            - name: DELA_PUBLIC_URL
              value: https://data.exempelby.example
            - name: DELA_EXTERNAL_ADDRESSES
              value: '["/dns4/data.exempelby.example/tcp/443/wss"]'
            - name: DELA_PROXIES
              value: '["10.244.0.0/16"]'
            - name: DELA_HOSTS
              value: '["dela"]'
            - name: DELA_LOG_FORMAT
              value: json
          securityContext: &restrictions
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts: &mounts
            - name: data
              mountPath: /var/lib/dela
            - name: tmp
              mountPath: /tmp
      containers:
        - name: dela
          image: *image
          env: *environment
          securityContext: *restrictions
          volumeMounts: *mounts
          ports:
            - name: http
              containerPort: 4800
            - name: peers
              containerPort: 4801
          resources:
            requests:
              cpu: 100m
              memory: 512Mi
            limits:
              # Parsing a shared file of 1 GiB takes up to 5 GiB.
              memory: 6Gi
          # A large store can take 15 minutes to open after a crash.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 180
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
          # Five minutes, as for the systemd watchdog: requests wait while the node changes federation.
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 30
            timeoutSeconds: 10
            failureThreshold: 10
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: dela
        - name: tmp
          emptyDir: {}
