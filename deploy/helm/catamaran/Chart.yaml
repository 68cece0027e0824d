apiVersion: v2
name: catamaran
description: A distributed log that coordinates itself
home: https://github.com/catamaran-log/catamaran
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.28.0-0"
