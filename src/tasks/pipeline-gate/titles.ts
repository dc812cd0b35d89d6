/** The default titles of the changes that approve and revoke deployments. */
import type { PlanSummary } from '../../core/approval/index.js'
import { shortDigest, type Deployment } from '../../domain/deployments/index.js'

/** Two names of this length, the short digest and the connecting words fit into the 200 bytes of a title. */
const nameBytesMax = 76

/** For example `Deploy payments:1.4 (sha256:3f2a9c01b7de) to prod/payments`. The full name is in the value. */
export function titleFor(verb: 'Deploy' | 'Revoke', deployment: Deployment): string {
  const { artifact, digest, target } = deployment
  const short = shortDigest(digest)
  const name = endOf(artifact.replace(/^.*\/(?=.)/, ''))
  const what = artifact === short ? short : `${name} (${short})`
  return `${verb} ${what} ${verb === 'Deploy' ? 'to' : 'for'} ${endOf(target)}`
}

function endOf(text: string): string {
  if (Buffer.byteLength(text) <= nameBytesMax) return text
  const kept = Array.from(text)
  while (Buffer.byteLength(`…${kept.join('')}`) > nameBytesMax) kept.shift()
  return `…${kept.join('')}`
}

/** A title has 200 bytes, and a target has no character of more than one. */
const targetShownMax = 100

/** For example `Plan for prod/network: destroy 1, replace 2, change 0, create 5`. */
export function planTitle(target: string, plan: PlanSummary): string {
  const count = (...actions: (keyof PlanSummary)[]): number =>
    actions.reduce((sum, action) => sum + (plan[action]?.length ?? 0), 0)
  const replaced = count('destroyThenCreate', 'createThenDestroy')
  const name = target.length > targetShownMax ? `…${target.slice(-targetShownMax)}` : target
  return `Plan for ${name}: destroy ${count('destroy')}, replace ${replaced}, change ${count('update')}, create ${count('create')}`
}
