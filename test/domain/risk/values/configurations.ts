/** Small configurations for the value checks, written as `name: value`. */
import { checkSettings, type RiskSetting } from '../../../../src/domain/risk/index.js'

export type Configuration = Readonly<Record<string, string>>

export const settingsFrom = (written: Configuration): readonly RiskSetting[] =>
  Object.entries(written).map(([name, text]) => ({ name, text }))

/** Checks a configuration against good ones, and returns the findings as `name rule`. */
export function findingsOf(
  written: Configuration,
  ...good: readonly Configuration[]
): readonly string[] {
  return checkSettings(settingsFrom(written), good.map(settingsFrom)).map(
    ({ path = '', ruleId }) => `${path} ${ruleId.replace('values.', '')}`,
  )
}
