/** What is said to a cluster whose feature level is too low. */
import { featureLevelMax, featureLevelPath } from '../../core/approval/bodies/features.js'
import { refusal, type Refusal } from '../../base/errors.js'

/** The level of the last release. Below it weaker rules hold, and commands do not adapt to them. */
export const supportedLevel = 18

export const raiseCommand = `countersign propose --set ${featureLevelPath}=${featureLevelMax} --title "Raise the feature level"`

/** The command is in the message, because the page shows nothing else. */
export function levelTooLow(level: number): Refusal {
  return refusal(
    'FEATURE_LEVEL',
    `The cluster's feature level ${level} is too low for this. Raise it: ${raiseCommand}`,
    { level },
  )
}
