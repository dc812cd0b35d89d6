import type { Rule } from './documents/types.js'
import { isFolderGlob } from './service-scope.js'

/**
 * While no rule demands a promotion, people may still promote between the two environments that `init` has set up. The
 * state machine asks this too, so its answers may not change.
 */
export function usualPromotionOf(rules: readonly Rule[]): Rule | undefined {
  const has = (name: string): boolean => rules.some(({ id }) => id === name)
  const staging = has('low-risk') ? 'low-risk' : 'staging'
  // The example cluster has another name for its rule of production.
  const production = has('config') ? 'config' : 'prod-default'
  const [from, to] = [staging, production].map((name) => {
    const [glob = '', ...others] = rules.flatMap(({ id, paths }) => (id === name ? paths : []))
    return others.length === 0 && isFolderGlob(glob) ? glob.slice(0, -2) : undefined
  })
  if (from === undefined || to === undefined || rules.some(({ promote }) => promote))
    return undefined
  // People may have given a rule of their own one of these names.
  if (from.startsWith(to) || to.startsWith(from)) return undefined
  return { id: 'usual', paths: [`${to}**`], promote: { from, to, stood: '0s' } }
}
