# Three nodes in Kubernetes. docs/containers.md shows how to write docker/.env.
#
#     kubectl create secret generic firn --from-env-file=docker/.env
#     kubectl create configmap firn-bootstrap --from-literal=bootstrap=true
#     kubectl apply -f docker/kubernetes.yaml
#     kubectl rollout status statefulset firn
#     kubectl delete configmap firn-bootstrap
apiVersion: v1
kind: Service
metadata:
  name: firn
  labels: {app: firn}
spec:
  # The name leads to the addresses of all nodes, also to those that start.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: firn}
  ports:
    - {name: http, port: 8420, protocol: TCP}
    - {name: p2p, port: 8421, protocol: UDP}
    - {name: p2p-tcp, port: 8421, protocol: TCP}
---
# Evictions, as by `kubectl drain`, leave a majority of the voters running.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: firn
  labels: {app: firn}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: firn}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: firn
  labels: {app: firn}
spec:
  serviceName: firn
  # A volume holds a member's identity, so a pod that returns is the same member.
  # docs/containers.md shows how to remove one permanently.
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: firn}
  template:
    metadata:
      labels: {app: firn}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8420"
    spec:
      # A preference, so that the pods also start on fewer than three machines.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: firn}
      # Else FIRN_PORT and others are set, which are no settings of the node.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # Running transfers get time to complete, as http.drain_timeout says.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 8421
        runAsGroup: 8421
        fsGroup: 8421
        # Otherwise each mount gives the group access to every file, keys included.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: firn
          image: firn
          # All pods have the same template, but only firn-0 may be the founder.
          command:
            - sh
            - -c
            - |
              : "${FIRN_CLUSTER_JOIN:-${FIRN_CLUSTER_SECRET:?the Secret firn has no invitation}}"
              [ "$POD_NAME" = firn-0 ] || unset FIRN_CLUSTER_FOUNDER
              exec firnd
          ports:
            - {name: http, containerPort: 8420, protocol: TCP}
            - {name: p2p, containerPort: 8421, protocol: UDP}
            - {name: p2p-tcp, containerPort: 8421, protocol: TCP}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: FIRN_CLUSTER_JOIN
              valueFrom:
                secretKeyRef: {name: firn, key: FIRN_INVITATION, optional: true}
            - name: FIRN_CLUSTER_FOUNDER
              valueFrom:
                secretKeyRef: {name: firn, key: FIRN_FOUNDER, optional: true}
            # This ConfigMap should exist only during the first start.
            - name: FIRN_CLUSTER_BOOTSTRAP
              valueFrom:
                configMapKeyRef: {name: firn-bootstrap, key: bootstrap, optional: true}
            # For an existing deployment with a shared secret instead of an invitation.
            - name: FIRN_CLUSTER_SECRET
              valueFrom:
                secretKeyRef: {name: firn, key: secret, optional: true}
            # 80 % of the volume below, which cached uploads would otherwise fill. Change both together.
            - {name: FIRN_STORE_QUOTA, value: 16GiB}
            - {name: FIRN_DISCOVERY_STATIC, value: "firn:8421"}
            # HTTP without TLS and tokens; the policy below says who reaches it.
            - {name: FIRN_HTTP_LISTEN, value: "0.0.0.0:8420"}
            - {name: FIRN_HTTP_INSECURE, value: "true"}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            # A full member needs 1m for each node of the cluster, and at least
            # 100m: request 250m for 250 nodes. Transfers need more.
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/firn}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
---
# The nodes reach each other, and pods with the label firn-client: "true" reach HTTP.
# It needs a network plugin that supports policies; others ignore it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: firn
spec:
  podSelector:
    matchLabels: {app: firn}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: firn}
      ports:
        - {port: 8421, protocol: UDP}
        - {port: 8421, protocol: TCP}
    - from:
        - podSelector:
            matchLabels: {firn-client: "true"}
      ports:
        - {port: 8420, protocol: TCP}
