/** Reads the latest values of a service in each of its environments, and compares them by name. */
import { isLayoutPath, type Readership } from '../../core/approval/index.js'
import { readReadership, readServiceRecords } from '../../client/changes/index.js'
import type { EntryView, ServiceCell } from '../../domain/queries/index.js'
import { flagSummary } from '../../domain/flags/words/index.js'
import { contentLine, isSameWritten } from '../../domain/differences/index.js'
import { environmentText } from '../../domain/services/index.js'
import { nodeClient } from '../node-client.js'
import { takesFiles } from '../values/paste/paste-link.js'

export const settingsMax = 2000

export interface ServiceSetting {
  readonly entry: EntryView
  /** The whole value in one line. Safe to print. */
  readonly line: string
  /** Who gets what, if it is a flag with rules. Safe to print. */
  readonly flag: string | undefined
  /** True if it lies under a prefix that other services read too. */
  readonly isShared: boolean
}

export interface ServiceEnvironment {
  /** Safe to print. */
  readonly title: string
  readonly folder: string
  /** True if a name may be missing only because the user may not read it. */
  readonly isPartial: boolean
  readonly settings: ReadonlyMap<string, ServiceSetting>
  /** The environment that it is promoted from. */
  readonly source?: ServiceEnvironment | undefined
  /** The names whose values differ from those in `source`. */
  readonly differing: ReadonlySet<string>
}

export interface ServiceSettings {
  /** Sources first. */
  readonly environments: readonly ServiceEnvironment[]
  readonly names: readonly string[]
  /** False if there are more names than were read. */
  readonly isWhole: boolean
  readonly readership: Readership
}

type Place = Pick<ServiceCell, 'environment' | 'folder' | 'record' | 'source' | 'isPartial'>

export async function readSettings(cells: readonly ServiceCell[]): Promise<ServiceSettings> {
  const [records, readership] = await Promise.all([
    readServiceRecords(nodeClient),
    readReadership(nodeClient),
  ])
  const read = await Promise.all(
    placesOf(cells).map(async (place) => {
      const record = records.find(({ name }) => name === place.record)
      const [own, ...shared] = record?.defaultPrefixes ?? []
      const prefixes = [place.folder, ...(own === place.folder ? shared : [])]
      return { place, lists: await Promise.all(prefixes.map(readPrefix)) }
    }),
  )
  const environments: ServiceEnvironment[] = []
  for (const { place, lists } of read) {
    const { folder, isPartial } = place
    const settings = settingsOf(lists)
    const source = environments.find((one) => one.folder === place.source?.folder)
    const side = { title: environmentText(place.environment), folder, isPartial, settings, source }
    environments.push({ ...side, differing: new Set(source && differingNames(source, side)) })
  }
  // Beyond the end of a list that was cut, a value would seem to be missing.
  const [last] = read.flatMap(({ lists }) => lists.flatMap(({ cutAt }) => cutAt ?? [])).sort()
  const all = new Set(environments.flatMap(({ settings }) => [...settings.keys()]))
  const names = [...all].filter((name) => last === undefined || name <= last)
  return { environments, names, isWhole: last === undefined, readership }
}

/** Staging may have values although no service has joined there. Deployments are approved by the gate, and not edited. */
function placesOf(cells: readonly ServiceCell[]): readonly Place[] {
  return cells
    .filter(({ folder, health }) => takesFiles(folder) && health !== 'restricted')
    .flatMap((cell): readonly Place[] => {
      const { source, isPartial } = cell
      if (source === undefined || cells.some(({ folder }) => folder === source.folder))
        return [cell]
      return [{ environment: source.environment, folder: source.folder, isPartial }, cell]
    })
    .filter(({ folder }, at, all) => all.findIndex((one) => one.folder === folder) === at)
}

interface Listed {
  readonly prefix: string
  readonly entries: readonly EntryView[]
  /** The last name, if there are more. */
  readonly cutAt: string | undefined
}

async function readPrefix(prefix: string): Promise<Listed> {
  const { value } = await nodeClient.list(prefix, { limit: settingsMax + 1 })
  const entries = value.slice(0, settingsMax)
  const cutAt = value.length > settingsMax ? entries.at(-1)?.path.slice(prefix.length) : undefined
  return { prefix, entries, cutAt }
}

/** The first list is the service's own folder. */
function settingsOf(lists: readonly Listed[]): ReadonlyMap<string, ServiceSetting> {
  const settings = new Map<string, ServiceSetting>()
  for (const [at, { prefix, entries }] of lists.entries()) {
    for (const entry of entries) {
      const { path, content } = entry
      const name = path.slice(prefix.length)
      if (isLayoutPath(path) || settings.has(name)) continue
      const flag = 'value' in content ? flagSummary(path, content.value) : undefined
      settings.set(name, { entry, line: contentLine(content), flag, isShared: at > 0 })
    }
  }
  return settings
}

type Side = Pick<ServiceEnvironment, 'settings' | 'isPartial'>

/** Two secrets cannot be compared. */
function differingNames(from: Side, to: Side): readonly string[] {
  return [...from.settings.keys(), ...to.settings.keys()].filter((name) => {
    const [there, here] = [from, to].map(({ settings }) => settings.get(name)?.entry.content)
    if ((from.isPartial && !there) || (to.isPartial && !here)) return false
    return (there?.kind !== 'sealed' || here?.kind !== 'sealed') && !isSameWritten(there, here)
  })
}
