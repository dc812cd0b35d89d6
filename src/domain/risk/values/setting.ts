import { mentionsSecret } from '../../../base/secret-names.js'

/** One key of a configuration and its value, as they are written. */
export interface RiskSetting {
  readonly name: string
  readonly text: string
  /** The key's description in the configuration file, such as the comment above it. */
  readonly note?: string
}

/**
 * Returns true if a key's description starts like that of a switch: "Controls whether", "If true". This and the
 * following functions understand only English descriptions.
 */
export function describesSwitch(note: string): boolean {
  return switchStart.test(note)
}

const switchStart =
  /^\W*((specif|determin|control|indicat|decid|defin|flag|switch|boolean)\w* (\w+ ){0,3})?whether\b|^\W*((if|when) )?(set )?(it |this )?(to )?(true|false)\b/i

/** Returns the part of a description that lists the valid values: "Possible values are a and b." */
export function describedChoices(note: string): string | undefined {
  return /\b(?:accept\w*|valid|possible|allowed|supported|available) (?:values?|options?|choices?)\b([^]*)/i.exec(
    note,
  )?.[1]
}

/** Returns true if the description mentions this number: "-1 for no limit". */
export function mentionsNumber(note: string, text: string): boolean {
  const at = note.indexOf(text)
  return (
    at >= 0 && !/[\d.-]/.test(note.slice(at - 1, at)) && !/^\d/.test(note.slice(at + text.length))
  )
}

/** Returns true if the description says that the key applies only while `name` is on: "Used only if a.b is true." */
export function dependsOn(note: string, name: string): boolean {
  return (
    note.includes(name) &&
    note
      .split(/(?<=\.)\s/)
      // eslint-disable-next-line local/no-sentence-matching -- The author of the file wrote it.
      .some((sentence) => mentionsName(sentence, name) && dependence.test(sentence))
  )
}

const dependence =
  /\bonly\b|\bno effect\b|\bignored\b|\bnot used\b|\b(if|when)\b.*\b(enabled|true)\b/i

const mentionsName = (sentence: string, name: string): boolean =>
  sentence.split(/[^\w.-]+/).some((word) => word.replace(/[.-]+$/, '') === name)

/** Returns true if the description says that this number turns the feature off: "-1 to disable". */
export function describesOff(note: string, text: string): boolean {
  const at = note.indexOf(text)
  return (
    at >= 0 && /^\W*(to|will|means?|for)?\s*(disabled?s?|off)\b/i.test(note.slice(at + text.length))
  )
}

/** Returns true if the key or its value suggests a secret, which must not be shown or compared. */
export function isSecret({ name, text }: Pick<RiskSetting, 'name' | 'text'>): boolean {
  return mentionsSecret(name) || mentionsSecret(text)
}

/** Formats a value for a finding: shortened, and without secrets. */
export function shownValue(setting: Pick<RiskSetting, 'name' | 'text'>): string {
  if (isSecret(setting)) return 'The value'
  // Credentials come before the host: `redis://:password@host`.
  const line = setting.text.replace(/\s+/g, ' ').replace(/:\/\/[^/@]*@/g, '://…@')
  return line.length > lengthMax ? `${line.slice(0, lengthMax)}…` : line
}

const lengthMax = 60
