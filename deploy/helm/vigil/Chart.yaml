apiVersion: v2
name: vigil
description: A log store whose nodes replicate to each other without a leader
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.25.0-0"
