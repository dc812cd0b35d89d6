/** Writes settings in each format. What a format cannot hold is an error. No file of this folder imports a parser. */
import type { Json } from '../../../../core/signing/index.js'
import type { SettingsFormat } from '../formats.js'
import { PlainValue, type RawValue } from '../raw-value.js'
import { treeAt } from '../tree.js'
import { cannotHold, joinLines } from './places.js'
import { writeConfigMap } from './write-configmap.js'
import { writeDockerEnv, envValue, shellValue, envLines } from './write-env.js'
import { iniValue, iniLines } from './write-ini.js'
import { jsonLines, jsonText } from './write-json.js'
import { propertiesValue, propertiesLines } from './write-properties.js'
import { tomlValue, tomlLines } from './write-toml.js'
import { yamlLines, yamlValue } from './write-yaml.js'

/** Returns a whole file. `name` is the name of a ConfigMap. */
export function writeSettings(
  tree: RawValue,
  format: SettingsFormat,
  { name = 'settings' }: { readonly name?: string } = {},
): string {
  if (format === 'configmap') return writeConfigMap(tree, name)
  if (format === 'docker-env') return writeDockerEnv(tree)
  return format === 'text' ? writeText(tree) : joinLines(lineWriters[format](tree))
}

export const lineWriters = {
  json: jsonLines,
  yaml: yamlLines,
  toml: tomlLines,
  env: envLines,
  properties: propertiesLines,
  ini: iniLines,
} as const

function writeText(value: RawValue): string {
  if (value instanceof PlainValue) return value.text
  if (typeof value !== 'object') return String(value)
  throw cannotHold('text', [], 'a text is one string, not a prefix, mapping, list or null')
}

export type QuotingFormat = Exclude<SettingsFormat, 'configmap' | 'text' | 'docker-env'> | 'shell'

/** Returns one value as it stands after `name=` or `name: `, with its quotes if it needs any. */
export function quotedFor(format: QuotingFormat, value: Json): string {
  return quoters[format](treeAt('/value', [['/value', value]]) ?? null)
}

/** The same for a value in the order and with the marks of its layout. */
export function quotedTreeFor(format: QuotingFormat, tree: RawValue): string {
  return quoters[format](tree)
}

const quoters: Readonly<Record<QuotingFormat, (value: RawValue) => string>> = {
  json: (value) => jsonText(value),
  yaml: yamlValue,
  toml: (value) => tomlValue(value, []),
  env: (value) => envValue(value, []),
  shell: shellValue,
  properties: (value) => propertiesValue(value, []),
  ini: (value) => iniValue(value, []),
}
