# A deployment that waits for its approvals. Copy it into .gitlab-ci.yml (docs/guides/deployments.md).
# To go through staging first, add a gate with --for staging/payments --then prod/payments (docs/guides/deployments.md#from-staging-to-production).
# To deploy a file instead of an image, add --name payments to every gate. Without it, an older job can deploy over a newer one.
#
# It needs:
#   deploy/countersign/    in the repository: cluster.json, genesis.json and ca.pem of your cluster
#   variable PIPELINE_KEY  protected, of type File: pipeline.key.pem
#   URL and COMMIT below   of Countersign
#   a runner that reaches the client ports of the nodes
#
# The variables of a manual run override all others, so the program, the cluster and the target are written out below.
# Such a run can still set PATH or BASH_ENV, and so run its own code: docs/reference/deployments.md#what-a-manual-run-can-change
stages: [approval, deploy]

variables:
  IMAGE:
    description: The image with its digest, NAME@sha256:...
    value: ''
  REASON:
    description: For the approvers
    value: ''
  AGAIN:
    description: Only to ask again after a rejection. The id of the rejected change
    value: ''

.countersign:
  image: node:24
  rules:
    - if: $IMAGE != ""
  before_script:
    - npm install --global --allow-git=all 'git+URL#COMMIT'
    - countersign version

approval:
  extends: .countersign
  stage: approval
  timeout: 70m
  script:
    - key=$(mktemp)
    - trap 'rm -f "$key"' EXIT
    # A key file that others can read is refused, and the runner's is one.
    - cat "$PIPELINE_KEY" > "$key"
    - unset NODE_OPTIONS
    # With = and --, no variable can be read as an option.
    - countersign gate --dir deploy/countersign --for prod/payments --as pipeline --key "$key"
      --wait 1h --reason="$REASON" --again="$AGAIN" -- "$IMAGE"
  artifacts:
    paths: [countersign-receipt.json]

deploy:
  extends: .countersign
  stage: deploy
  environment: production
  script:
    - unset NODE_OPTIONS
    # This job can be run again much later, so it asks the cluster whether the approval still holds.
    # A runner that cannot reach the cluster uses verify-artifact with --max-age instead.
    - countersign gate --dir deploy/countersign --for prod/payments --wait 0 -- "$IMAGE"
    - ./deploy.sh "$IMAGE"
