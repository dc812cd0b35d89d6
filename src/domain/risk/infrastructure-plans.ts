/** Reports what an approved OpenTofu or Terraform plan would destroy or run. */
import { isDeploymentPath, isPlanSummary, type PlanAction } from '../../core/approval/index.js'
import { membersOf } from '../../base/unknown-json.js'
import { firstFew } from '../../base/wording.js'
import type { Finding, Severity, Subject } from './subject.js'

type PlanRule = readonly [ruleId: string, severity: Severity, does: string, advice: string]

const backUp =
  'Check that nothing uses them, and that their data has a backup. No rollback brings them back.'

const rules = new Map<PlanAction | 'open', PlanRule>([
  ['destroy', ['infrastructure.destroyed', 'high', 'destroys', backUp]],
  [
    'destroyThenCreate',
    [
      'infrastructure.destroyed',
      'high',
      'destroys, and only then creates again,',
      'Check that their data has a backup, and that users can do without them meanwhile.',
    ],
  ],
  ['createThenDestroy', ['infrastructure.destroyed', 'medium', 'replaces', backUp]],
  [
    'forget',
    [
      'infrastructure.unseen',
      'medium',
      'stops managing',
      'Check who looks after them from now on.',
    ],
  ],
  [
    'provision',
    [
      'infrastructure.unseen',
      'medium',
      'may run the provisioners of',
      'Read their commands in the source. The text of a plan does not show them.',
    ],
  ],
  [
    'open',
    [
      'infrastructure.unseen',
      'low',
      'opens the ephemeral resources',
      'Check in the source which secrets or connections they give.',
    ],
  ],
  [
    'other',
    ['infrastructure.unseen', 'medium', 'has an unknown action for', 'Read the plan itself.'],
  ],
])

const namedMax = 3

export function findPlanRisks({ edits }: Pick<Subject, 'edits'>): readonly Finding[] {
  return edits.flatMap(({ path, after }) => {
    const { plan } = membersOf(after)
    if (!isDeploymentPath(path) || !isPlanSummary(plan)) return []
    // Openings are stored under `other`, because older verifiers refuse a new action.
    const { other = [] } = plan
    const isOpening = (line: string): boolean => line.endsWith(' (open)')
    const listed = {
      ...plan,
      open: other.filter(isOpening),
      other: other.filter((line) => !isOpening(line)),
    }
    return [...rules].flatMap(([action, [ruleId, severity, does, advice]]) => {
      const lines = listed[action] ?? []
      if (lines.length === 0) return []
      const message = `The plan ${does} ${firstFew(lines, namedMax)}`
      return [{ ruleId, severity, path, message, advice }]
    })
  })
}
