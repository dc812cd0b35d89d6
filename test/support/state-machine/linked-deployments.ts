/** A cluster with the deployment targets `staging/shop` and `prod/shop`, and changes for them. */
import { linkMark, type Rule } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from './audit-harness.js'
import { minute, rule, type ProposeFields } from './harness.js'
import { undoable, withRollouts } from './required-rollouts.js'

type Values = Readonly<Record<string, Json>>
type Environment = 'staging' | 'prod'

export const promote = { from: '/deployments/staging/', to: '/deployments/prod/', stood: '2h' }

export function deploymentHarness(fields: Partial<Rule> = {}, level = 16): AuditHarness {
  const terms: Partial<Rule> = { ...undoable, bake: { for: '1h', overlap: 'allow' }, ...fields }
  const harness = new AuditHarness(
    withRollouts({}, rule('deployments', ['/deployments/**'], terms)),
    level,
  )
  harness.tick(minute)
  return harness
}

export const digestPath = (where: Environment, digit: string): string =>
  `/deployments/${where}/shop/sha256-${digit.repeat(64)}`

export function digest(where: Environment, digit: string): Values {
  const value = { artifact: 'shop', digest: `sha256:${digit.repeat(64)}`, target: `${where}/shop` }
  return { [digestPath(where, digit)]: value }
}

export function release(where: Environment, digit: string): Values {
  const pod = {
    spec: { containers: [{ image: `${where}.example/shop@sha256:${digit.repeat(64)}` }] },
  }
  const value = { format: 1, target: `${where}/shop`, objects: { [`Pod/${where}/shop`]: pod } }
  return { [`/deployments/${where}/shop/release`]: value }
}

export function following(first: string, set: Values): Omit<ProposeFields, 'by'> {
  const changeId = linkMark(first).repeat(2)
  return { changeId, dependsOn: [first], set }
}
