# One address for laptops and pipelines outside Kubernetes: docs/operating/kubernetes-nodes.md#connect-from-a-laptop.
#
#   kubectl apply -n countersign -f cluster/kubernetes/load-balancer.yaml
apiVersion: v1
kind: Service
metadata:
  name: countersign-external
  labels: { app.kubernetes.io/name: countersign }
  # Add your provider's annotation for an internal load balancer. It must pass TCP on unchanged.
spec:
  type: LoadBalancer
  # Anybody who reaches this port reads every value that is not restricted or sealed. List only your own networks.
  loadBalancerSourceRanges: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
  selector: { app.kubernetes.io/name: countersign }
  # The status port stays inside, because it has no TLS.
  ports:
    - { name: client, port: 7200 }
