# The agent's namespace and service account, and three roles. A role grants nothing until you bind it in a namespace.
apiVersion: v1
kind: Namespace
metadata:
  name: faultline
  labels: { pod-security.kubernetes.io/enforce: privileged }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: faultline-agent, namespace: faultline }
---
# For the agent's service account, in the namespace of the store. The agent holds a pod down with a finalizer.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: faultline-agent }
rules:
  - { apiGroups: [""], resources: [pods], verbs: [patch, delete] }
---
# For whoever runs Faultline, in the namespace of the store.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: faultline-tester }
rules:
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get] }
  - { apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch, delete] }
  - { apiGroups: [""], resources: [pods/log], verbs: [get] }
  - { apiGroups: [""], resources: [pods/portforward], verbs: [get, create] }
  - { apiGroups: [""], resources: [events], verbs: [list] }
  # Lets `faultline doctor` ask what the agent may do.
  - { apiGroups: [authorization.k8s.io], resources: [localsubjectaccessreviews], verbs: [create] }
---
# For whoever runs Faultline, in the namespace of the agent. Its holder can become root on every machine of the cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: faultline-agent-starter }
rules:
  - { apiGroups: [batch], resources: [jobs], verbs: [get, list, watch, create, delete] }
  - { apiGroups: [""], resources: [pods], verbs: [get, watch] }
  # Lets `faultline doctor` make a dry run of the agent's pod.
  - { apiGroups: [""], resources: [pods], verbs: [create] }
  - { apiGroups: [""], resources: [pods/exec], verbs: [get, create] }
  - { apiGroups: [""], resources: [events], verbs: [list] }
