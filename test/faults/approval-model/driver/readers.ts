/** What programs get from the real writers of files and environments. */
import { parse as parseYaml } from 'yaml'
import { CountersignError } from '../../../../src/base/errors.js'
import { valueOf } from '../../../../src/client/api/current-entries.js'
import { ProgramEnvironments } from '../../../../src/daemons/exec/environments.js'
import { treeOf, writeSettings } from '../../../../src/domain/formats/index.js'
import { keyOf, type Readers } from '../model/effect.js'
import { leavesOf } from '../model/shown.js'
import {
  ciphertextAsValue,
  isAtOrBelow,
  isLayout,
  isSetting,
  type Content,
  type Contents,
  type Json,
  type Setting,
} from '../model/terms.js'
import { shopPaths } from '../world.js'
import { identity, toStored } from './stored.js'

type Values = readonly (readonly [path: string, content: NonNullable<Content>])[]

const environments = new ProgramEnvironments({
  prefix: '/',
  command: [],
  inherited: {},
  allowed: [],
  identity: identity.secret,
})

async function environmentOf(values: Values): Promise<ReadonlyMap<string, string>> {
  const variables = await environments.of(
    values.map(([path, content]) => [path, valueOf(toStored(path, content)) ?? null]),
  )
  // The model knows a plain ciphertext by its placeholder. One that was not opened gets that back.
  return new Map(
    Array.from(variables, ([name, value]) => [
      name,
      /_(ciphertext|keyReference)$/.test(name) ? ciphertextAsValue : value,
    ]),
  )
}

/** Histories repeat themselves, and parsing YAML is slow. */
function remembered<T>(cache: Map<string, T>, key: string, compute: () => T): T {
  if (cache.size > 20_000) cache.clear()
  const found = cache.get(key) ?? compute()
  cache.set(key, found)
  return found
}

const parsed = new Map<string, Json>()

function leavesIn(values: Values, format: 'json' | 'yaml'): ReturnType<typeof leavesOf> {
  const opened = values.map(
    ([path, content]) => [path, 'sealed' in content ? content.sealed : content.value] as const,
  )
  const text = writeSettings(treeOf('/', opened), format)
  return leavesOf(
    remembered(
      parsed,
      text,
      () => (format === 'json' ? JSON.parse(text) : parseYaml(text, { version: '1.1' })) as Json,
    ),
    [],
  )
}

/** A writer that refuses its values delivers nothing. */
function nothingIfRefused(error: unknown): [] {
  if (error instanceof CountersignError && error.code === 'INPUT_INVALID') return []
  throw error
}

async function settingsFrom(source: string, values: Values): Promise<readonly Setting[]> {
  const variables = await environmentOf(values).catch(nothingIfRefused)
  return [
    ...(['json', 'yaml'] as const).flatMap((format) =>
      leavesIn(values, format).map((leaf) => ({ source, format, ...leaf })),
    ),
    ...Array.from(variables, ([name, value]) => ({ source, format: 'env', names: [name], value })),
  ]
}

const delivered = new Map<string, Promise<readonly Setting[]>>()

const listed = (contents: Contents): Values =>
  Object.entries(contents).flatMap(([path, content]) =>
    content && isSetting(path) ? [[path, content] as const] : [],
  )

/** Each value is written on its own, because a clash of two names hides both only until one of them goes. */
async function settings(contents: Contents): Promise<readonly Setting[]> {
  const values = listed(contents)
  const layouts = values.filter(([path]) => isLayout(path))
  const found: Setting[] = []
  for (const value of values.filter(([path]) => !isLayout(path))) {
    const alone = [value, ...layouts]
    found.push(
      ...(await remembered(delivered, JSON.stringify(alone), () => settingsFrom(value[0], alone))),
    )
  }
  return found
}

async function file(contents: Contents): Promise<readonly Setting[]> {
  const all = (await settings(contents)).filter(({ format }) => format === 'json')
  if (all.length < 2) return all
  return leavesIn(listed(contents), 'json').flatMap((leaf) =>
    all.filter(({ names }) => names.join() === leaf.names.join()),
  )
}

const spellings = new Map<string, readonly string[]>()
for (const path of shopPaths) {
  // A mapping at a path above can hold the setting too.
  const holders = shopPaths.filter((above) => isAtOrBelow(path, above))
  for (const key of (await settings({ [path]: { value: 1 } })).map(keyOf))
    spellings.set(key, [...(spellings.get(key) ?? []), ...holders])
}

export const realReaders: Readers = {
  settings,
  file: (contents) => file(contents).catch(nothingIfRefused),
  spellings: (setting) => spellings.get(keyOf(setting)) ?? [],
}
