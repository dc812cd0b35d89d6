/** Words who signs a check. Every command loads this file, so it imports little. */
import type { RuleCheck } from '../../core/approval/documents/types.js'
import { trialName } from '../../core/approval/service-scope.js'
import { listed } from './sentence.js'

/** One service's trial does not stand in for another's, so "or" would mislead. */
export function signersText({ name, by }: RuleCheck): string {
  return name === trialName && by.length > 1
    ? `${by.join(', ')} (each service with a scope must pass the changes that reach it)`
    : listed(by, 'or')
}
