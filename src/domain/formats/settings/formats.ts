/** The formats in which settings are read and written. This file needs no parser. */
export const settingsFormats = [
  'json',
  'yaml',
  'toml',
  'env',
  'properties',
  'ini',
  'configmap',
  'text',
  'docker-env',
] as const

export type SettingsFormat = (typeof settingsFormats)[number]

/** The others have no extension of their own, so they are only chosen by name. */
type FormatOfExtension = Exclude<SettingsFormat, 'configmap' | 'text' | 'docker-env'>

const byExtension: ReadonlyMap<string, FormatOfExtension> = new Map([
  ['.env', 'env'],
  ['.json', 'json'],
  ['.jsonc', 'json'],
  ['.yaml', 'yaml'],
  ['.yml', 'yaml'],
  ['.toml', 'toml'],
  ['.properties', 'properties'],
  ['.ini', 'ini'],
  ['.cnf', 'ini'],
  ['.cfg', 'ini'],
])

/** Returns the format for a file name, or undefined if its extension names none. `.env.production` counts as `.env`. */
export function formatOf(file: string): FormatOfExtension | undefined {
  const name = (file.split(/[/\\]/).at(-1) ?? '').toLowerCase()
  if (/^\.env(\.|$)/.test(name)) return 'env'
  const dot = name.lastIndexOf('.')
  return dot > 0 ? byExtension.get(name.slice(dot)) : undefined
}
