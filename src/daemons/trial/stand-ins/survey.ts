/** Collects the words and the absolute paths of a configuration, with those of the files that it includes. */
import path from 'node:path'
import { pushAll } from '../../../base/lists.js'
import type { HostFiles } from './host-files.js'
import { configurationFile, credentialAt, pathIn, type NamedPath } from './path-roles.js'
import { readWords, textLengthMax, type ReadWord } from './read-words.js'

export interface HostSurvey {
  readonly words: readonly ReadWord[]
  readonly paths: readonly FoundPath[]
}

/** `spelling` is the path as the text has it. A relative one can give several absolute paths. */
export type FoundPath = NamedPath & { readonly spelling: string }

const pathsMax = 2000
const basesMax = 16
const includeDepthMax = 8
const pathDepthMax = 24

export async function survey(
  texts: readonly string[],
  folders: readonly string[],
  host: HostFiles,
): Promise<HostSurvey> {
  // A plan may write only /etc/nginx/conf.d/shop.conf, while the program finds /etc/nginx/nginx.conf by itself.
  const homes = [
    ...new Set(folders.flatMap((folder) => /^(\/usr\/local)?\/etc\/[^/]+/.exec(folder)?.[0] ?? [])),
  ]
  const bases = new Set([...folders, ...homes])
  const paths: FoundPath[] = []
  const seen = new Set<string>()
  const isNew = (key: string): boolean => seen.size < pathsMax && seen.size < seen.add(key).size
  let words = readWords(texts)
  let named = [...pathsAmong(words), ...(await defaultFilesIn(homes, host))]
  let lengthLeft = textLengthMax
  for (let depth = 0; depth < includeDepthMax && named.length > 0; depth += 1) {
    for (const one of named)
      if (one.isBase && path.isAbsolute(one.path) && bases.size < basesMax) bases.add(one.path)
    const included: string[] = []
    for (const one of named) {
      if (paths.length === pathsMax || !isNew(JSON.stringify(one))) continue
      for (const file of await locate(one, [...bases], host)) {
        if (paths.length === pathsMax) break
        paths.push({
          ...one,
          path: file,
          spelling: one.role === 'include' && one.path.includes('*') ? file : one.path,
        })
        if (one.role !== 'include' || lengthLeft <= 0 || !isNew(file)) continue
        const text = await host.read(file)
        lengthLeft -= text.length
        included.push(text)
      }
    }
    const more = readWords(included)
    words = words.concat(more)
    named = pathsAmong(more)
  }
  return { words, paths }
}

/** Inputs come last, so that a long table of them does not use up the limit. */
function pathsAmong(words: readonly ReadWord[]): NamedPath[] {
  return words
    .flatMap((word) => pathIn(word) ?? [])
    .sort((a, b) => Number(a.role === 'input') - Number(b.role === 'input'))
}

async function defaultFilesIn(homes: readonly string[], host: HostFiles): Promise<NamedPath[]> {
  const files = (await Promise.all(homes.map((home) => host.list(home)))).flat()
  return files.flatMap((file): NamedPath[] => {
    if (configurationFile.test(file)) return [{ role: 'include', path: file, isBase: false }]
    const kind = credentialAt(file)
    return kind === undefined ? [] : [{ role: 'credential', kind, path: file, isBase: false }]
  })
}

/** Programs differ in where a relative path starts. The bases that have the file win, and otherwise all count. */
async function locate(
  named: NamedPath,
  bases: readonly string[],
  host: HostFiles,
): Promise<string[]> {
  const all = path.isAbsolute(named.path)
    ? [path.resolve(named.path)]
    : bases.map((base) => path.resolve(base, named.path))
  const candidates = [...new Set(all)].filter(
    (file) =>
      !/^\/(dev|proc|sys|$)(\/|$)/.test(file) &&
      !/[*$%]/.test(path.dirname(file)) &&
      file.split('/').length <= pathDepthMax,
  )
  const found: string[] = []

  for (const file of candidates) {
    const presence = file.includes('*') ? 'unknown' : await host.publicPresenceOf(file)
    if (file.includes('*')) pushAll(found, await matchesOf(file, host))
    else if (presence === 'folder' && named.role === 'include')
      pushAll(found, [file, ...(await host.list(file)).filter((one) => !one.includes('/README'))])
    else if (presence === 'file' || presence === 'folder' || (await host.isGiven(file)))
      found.push(file)
  }
  return found.length > 0 ? found : candidates.filter((file) => !file.includes('*'))
}

async function matchesOf(pattern: string, host: HostFiles): Promise<string[]> {
  const start = pattern.slice(0, pattern.indexOf('*'))
  const end = pattern.slice(pattern.lastIndexOf('*') + 1)
  return (await host.list(path.dirname(pattern))).filter(
    (file) => file.startsWith(start) && file.endsWith(end),
  )
}
