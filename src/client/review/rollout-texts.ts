import type { ProposeBody, Stage } from '../../approval/index.js'
import type { RollbackView } from '../../state-machine/index.js'
import { escapeLine } from './escape.js'

export function stageText(stage: Stage): string {
  if ('share' in stage) {
    return stage.share === 100 ? 'all units' : `${stage.share} % of the units`
  }
  const labels = stage.labels.map(({ name, value }) => `${labelText(name)}=${labelText(value)}`)
  return `units with ${labels.join(' and ')}`
}

/** Anything but a plain word is quoted, so that one label cannot read as two. */
function labelText(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : `"${escapeLine(text).replaceAll('"', '\\"')}"`
}

const reasons: Readonly<Record<string, string>> = {
  author: 'The author turned the rollback off.',
  delay: 'Its rollback plan weakens a rule, and that needs a delay.',
  revocation: 'One person cannot undo a revocation.',
  'one-way': 'All of its paths are one-way.',
}

/** The common reasons, which need no explanation: most rules and kinds of change provide no rollback. */
const usual: ReadonlySet<string> = new Set(['rules', 'bake', 'node'])

/** Returns a sentence to append, with a leading space, for the `why` of a rollback in the state `none`. */
export function whyNoRollback(why: string): string {
  return usual.has(why) ? '' : ` ${reasons[why] ?? `(${escapeLine(why)})`}`
}

/** Warns of a rollback plan that the author asked for and will not get. The change is accepted all the same. */
export function ungrantedPlanText(
  { rollback }: Pick<ProposeBody, 'rollback'>,
  wayBack: RollbackView | undefined,
): string | undefined {
  if (rollback === undefined || rollback.plan === 'none' || wayBack?.state !== 'none')
    return undefined
  const why = usual.has(wayBack.why) ? ' Its rules grant no rollback.' : whyNoRollback(wayBack.why)
  return `The rollback plan of this change (${rollback.plan}) has no effect.${wayBack.why === 'level' ? '' : why}`
}
