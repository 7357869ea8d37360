apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "moldau.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "moldau.nodeLabels" . | nindent 6 }}
