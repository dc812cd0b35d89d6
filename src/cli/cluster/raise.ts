/** What `status` offers to a cluster below the newest feature level. */
import { featureLevelMax } from '../../core/approval/index.js'
import { raiseCommand } from '../../domain/wording/index.js'

const gain =
  '`propose --safe-defaults`; the autopilot uses any learner as a standby; security: an emergency is ratified by the rules of its paths, a replaced secret stays replaced, and a promotion looks at its source'

export const raiseOffer = {
  to: featureLevelMax,
  gains: [{ level: featureLevelMax, text: gain }],
  command: raiseCommand,
}

export const raiseLines = [
  '',
  `Feature level ${featureLevelMax} adds ${gain}.`,
  'Raising the level cannot be undone. First upgrade all nodes (docs/operating/upgrading.md#upgrade-a-cluster), then:',
  `  ${raiseCommand}`,
]
