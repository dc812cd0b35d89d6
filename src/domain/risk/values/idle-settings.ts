import type { Finding } from '../subject.js'
import { dependsOn, describesOff, type RiskSetting } from './setting.js'

/** A switch that is off, and the keys that have no effect while it is: `tls.enabled` and `tls.port`. */
interface Idle {
  readonly by: RiskSetting
  readonly names: readonly string[]
  /** True if the keys' descriptions state the dependency, and false if it is inferred from their names. */
  readonly isDescribed: boolean
}

export function idleSettings(settings: readonly RiskSetting[]): readonly Idle[] {
  return settings.filter(isOff).flatMap((by) => {
    const stem = by.name.replace(/[._-]?enabled?$/i, '')
    const described = settings.filter(({ note = '' }) => dependsOn(note, by.name))
    const named = settings.filter(({ name }) => stem !== '' && isBelow(name, stem))
    const idle = (described.length > 0 ? described : named).filter(({ name }) => name !== by.name)
    const names = idle.map(({ name }) => name)
    return names.length === 0 ? [] : [{ by, names, isDescribed: described.length > 0 }]
  })
}

const isOff = ({ text, note = '' }: RiskSetting): boolean =>
  /^(false|no|off|disabled)$/i.test(text) || (/^-?\d+$/.test(text) && describesOff(note, text))

const isBelow = (name: string, stem: string): boolean =>
  name.startsWith(stem) && /^[._-]/.test(name.slice(stem.length))

/** Reports keys whose switch is off. `usual` lists the switches for which good configurations have such keys too. */
export function checkIdle(
  settings: readonly RiskSetting[],
  usual: ReadonlySet<string>,
): readonly Finding[] {
  return idleSettings(settings)
    .filter(({ by, isDescribed }) => isDescribed || !usual.has(by.name))
    .map(({ by, names, isDescribed }) => ({
      ruleId: 'values.idle',
      // Files that list every key with its default give many false matches by name.
      severity: isDescribed ? 'medium' : 'low',
      path: by.name,
      message: `is ${by.text}, so ${names.join(', ')} ${names.length === 1 ? 'has' : 'have'} no effect`,
      advice: 'Turn it on, or remove the settings that depend on it.',
    }))
}
