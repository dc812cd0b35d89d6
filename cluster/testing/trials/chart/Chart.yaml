apiVersion: v2
name: classroom
description: A small chart that reads the same values as the cases, in place of JupyterHub's
version: 1.0.0
