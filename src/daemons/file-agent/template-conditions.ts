/** Decides whether the block of an `{{ if }}` is written. */
import { Plain } from '../../formats/index.js'
import type { Json } from '../../signing/index.js'
import type { Found } from './template-scope.js'

/**
 * The rule of `{{ if PATH }}`. A layout marks `no` and `off` that were bare in an imported YAML file. Its authors meant
 * false, and the readers of YAML 1.1 agree.
 */
export function isSet(found: Found | undefined): boolean {
  if (found === undefined || found.value === null || found.value === false) return false
  return !(found.tree instanceof Plain && /^(?:no|off|false)$/i.test(found.tree.text))
}

/** What `{{ if on PATH }}` takes for false besides. */
export function looksOff(value: Json): boolean {
  if (typeof value === 'object') return Object.keys(value ?? {}).length === 0
  return /^(?:false|no?|off|none|null|disabled?|0+(?:\.0+)?|)$/i.test(String(value).trim())
}
