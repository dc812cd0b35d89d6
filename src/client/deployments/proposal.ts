import type { ProposeBody } from '../../approval/index.js'
import type { Deployment } from './document.js'
import { checkDeployment } from './verdict.js'
import { deploymentAt, type DeploymentKey } from './names.js'

export type DeploymentEffect =
  | { readonly kind: 'approves'; readonly deployment: Deployment }
  | { readonly kind: 'revokes'; readonly deployment: DeploymentKey }

/** Lists the effects of the signed ops. Other writes under `/deployments/` are left to the diff. */
export function deploymentsIn({ ops }: Pick<ProposeBody, 'ops'>): readonly DeploymentEffect[] {
  return ops.flatMap((op): readonly DeploymentEffect[] => {
    const key = deploymentAt(op.path)
    if (key === null) return []
    if (op.action === 'delete') return [{ kind: 'revokes', deployment: key }]
    if (!('value' in op)) return []
    const checked = checkDeployment(
      { path: op.path, content: { kind: 'value', value: op.value } },
      key,
    )
    return checked.kind === 'approved' ? [{ kind: 'approves', deployment: checked.deployment }] : []
  })
}
