# A deployment that waits for its approvals. Copy it into .gitlab-ci.yml (docs/guides/deployments.md).
#
# It needs:
#   deploy/countersign/    in the repository: cluster.json, genesis.json and ca.pem of your cluster
#   variable PIPELINE_KEY  protected, of type File: pipeline.key.pem
#   TEMPLATE_URL and INTEGRITY below, from the notes of a release of Countersign
#   a runner that reaches the client ports of the nodes
#
# A manual run gives inputs, which need GitLab 17.11. Allow it no variables: they override all others, so with PATH or
# BASH_ENV it could run its own code (docs/reference/deployments.md#what-a-manual-run-can-change).
spec:
  inputs:
    image:
      description: The image with its digest, NAME@sha256:...
      type: string
      default: ''
    reason:
      description: For the approvers
      type: string
      default: ''
    again:
      description: Only to ask again or to go back. The id of the change that the error named
      type: string
      default: ''
---
include:
  - remote: TEMPLATE_URL
    integrity: INTEGRITY

stages: [approval, deploy]

# With expansion, $NAME in a reason would put that variable, which may be a secret, into the audit log.
variables:
  IMAGE:
    value: $[[ inputs.image ]]
    expand: false
  REASON:
    value: $[[ inputs.reason ]]
    expand: false
  AGAIN:
    value: $[[ inputs.again ]]
    expand: false

approval:
  extends: .countersign-gate
  stage: approval
  rules:
    - if: $IMAGE != ""
  script:
    # With = and --, no variable can be read as an option.
    - countersign gate --for prod/payments --reason="$REASON" --again="$AGAIN" -- "$IMAGE"

deploy:
  extends: .countersign-gate
  stage: deploy
  environment: production
  rules:
    - if: $IMAGE != ""
  script:
    # This job can be run again much later, so it asks the cluster whether the approval still holds.
    # A runner that cannot reach the cluster uses verify-artifact with --max-age instead.
    - countersign gate --for prod/payments --wait 0 --reason="$REASON" --again="$AGAIN" -- "$IMAGE"
    - ./deploy.sh "$IMAGE"
