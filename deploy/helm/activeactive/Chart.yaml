apiVersion: v2
name: activeactive
description: One site of ActiveActive.Orleans, an Orleans application that runs in two sites at once
type: application
version: 0.4.0
kubeVersion: ">=1.27.0-0"
