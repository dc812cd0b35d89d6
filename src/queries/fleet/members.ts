/** Finds each service in each environment, and its units. */
import { isSystemPath, type Id, type ServiceRecord } from '../../approval/index.js'
import { eachInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { declaredServiceOf, isUnwell, type KnownUnit } from '../../incidents/index.js'
import { releaseTargetAt } from '../../kubernetes/index.js'
import { listServices } from '../services.js'
import type { Environments, Location } from '../../describe/index.js'
import type { Folders } from './folders.js'
import { covers, readOfGlob, readsCovering, withoutCovered } from '../../base/prefixes.js'

/** One service in one environment. */
export interface Member extends Location {
  readonly record?: ServiceRecord
  /** The name of its record, or the one that its units give. */
  readonly name: Id | undefined
  readonly folder: string
  readonly reads: readonly string[]
  units: readonly KnownUnit[]
}

export function* findMembers(
  folders: Folders,
  environments: Environments,
  units: readonly KnownUnit[],
): Steps<readonly Member[]> {
  const records = listServices(folders.current().state)
  const members = new Members(environments)
  yield* members.addRecords(records.filter(({ status }) => status !== 'removed'))
  const replicas = yield* groupInSteps(units, (unit) => {
    const isGone = unit.isReplaced === true || (unit.presence === 'left' && !isUnwell(unit))
    return isGone ? '' : `${unit.person} ${givenNameOf(unit) ?? ''} ${unit.reads.join(' ')}`
  })
  for (const [key, alike] of replicas) {
    yield 0
    const [unit] = alike
    if (unit === undefined || key === '') continue
    if (folders.current().state.governance.person(unit.person)?.status === 'removed') continue
    const reads = unit.reads.filter((one) => !isSystemPath(one) && folders.access.mayWatch(one))
    let member = members.find(unit, reads)
    if (member === undefined && (yield* isService(folders, alike, reads)))
      member = members.addUnrecorded(givenNameOf(unit), reads)
    if (member !== undefined) member.units = member.units.concat(alike)
  }
  return members.all
}

/** Anybody can read an invented prefix, and tools read the whole tree. Neither makes a service. */
function* isService(
  folders: Folders,
  units: readonly KnownUnit[],
  reads: readonly string[],
): Steps<boolean> {
  const isReporting = units.some(({ presence }) => presence !== 'unreporting')
  for (const read of reads) {
    if (isReporting && folders.access.seesAllOf(read)) return true
    if ((isReporting || read !== '/') && (yield* folders.visible(read)).length > 0) return true
  }
  return false
}

/** A program that is given no name of a service uses that of its unit. */
function givenNameOf(unit: KnownUnit): Id | undefined {
  const name = declaredServiceOf(unit)
  return name === unit.unit ? undefined : name
}

const readsOf = ({ reads }: ServiceRecord): readonly string[] =>
  withoutCovered(reads.map(readOfGlob))

/** A release is one path. Any other path stands for the folder that it is in. */
function folderOf(read: string): string {
  return releaseTargetAt(read) === null ? read.slice(0, read.lastIndexOf('/') + 1) : read
}

class Members {
  readonly all: Member[] = []
  readonly #environments: Environments
  readonly #byName = new Map<string, Member[]>()
  readonly #byFolder = new Map<string, Member[]>()
  /** The number of records that read each folder. */
  readonly #readers = new Map<string, number>()

  constructor(environments: Environments) {
    this.#environments = environments
  }

  *addRecords(records: readonly ServiceRecord[]): Steps<void> {
    yield* eachInSteps(records, (record) => {
      for (const folder of new Set(readsOf(record).map(folderOf)))
        this.#readers.set(folder, (this.#readers.get(folder) ?? 0) + 1)
    })
    for (const record of records) {
      this.#addRecord(record)
      yield 0
    }
  }

  addUnrecorded(name: Id | undefined, reads: readonly string[]): Member {
    const folder = this.#ownFolder(name, reads)
    return this.#add({ name, folder, reads: withoutCovered(reads) })
  }

  /** The key of a joined service decides. Other units go by the name that they give, and then by what they read. */
  find(unit: KnownUnit, reads: readonly string[]): Member | undefined {
    const isRead = ({ folder }: Member): boolean =>
      reads.some((read) => covers(folder, read) || covers(read, folder))
    const joined = this.#byName.get(unit.person)?.filter(({ record }) => record?.prefixes.length)
    if (joined?.length) return joined.find(isRead) ?? joined[0]
    if (reads.length === 0) return undefined
    const name = givenNameOf(unit)
    const named = this.#byName.get(name ?? unit.person)?.find(isRead)
    if (named !== undefined) return named
    const own = this.#ownFolder(name, reads)
    for (const folder of readsCovering(own)) {
      const [first] = this.#byFolder.get(folder) ?? []
      if (first === undefined || (folder !== own && (!first.record || first.rest === ''))) continue
      if (name === undefined || first.name === undefined || first.record) return first
    }
    return undefined
  }

  /** One record may read its folder in several environments. */
  #addRecord(record: ServiceRecord): void {
    const locate = (read: string): Location => this.#environments.locate(folderOf(read))
    const all = readsOf(record)
    const own = this.#ownFolder(record.name, all)
    const { rest } = locate(own)
    const twins = [...all.map(folderOf).filter((one) => locate(one).rest === rest), own]
    const byEnvironment = new Map(twins.map((one) => [locate(one).environment, one]))
    for (const [environment, folder] of byEnvironment) {
      const isOwn = (name: string): boolean => name === environment || !byEnvironment.has(name)
      const reads = all.filter((read) => isOwn(locate(read).environment))
      this.#add({ record, name: record.name, folder, reads })
    }
  }

  /** Prefers a folder that is named like the service, and then the one that the fewest services read. */
  #ownFolder(name: Id | undefined, reads: readonly string[]): string {
    const rankOf = (folder: string): number => {
      const last = this.#environments.locate(folder).rest.split('/').at(-1) ?? ''
      if (name !== undefined && `-${name}-`.includes(`-${last}-`)) return -1
      return this.#readers.get(folder) ?? 0
    }
    return reads.map(folderOf).sort((a, b) => rankOf(a) - rankOf(b))[0] ?? ''
  }

  #add(given: Pick<Member, 'record' | 'name' | 'folder' | 'reads'>): Member {
    const member = { ...given, ...this.#environments.locate(given.folder), units: [] }
    this.all.push(member)
    append(this.#byFolder, member.folder, member)
    if (member.name !== undefined) append(this.#byName, member.name, member)
    return member
  }
}

function append(lists: Map<string, Member[]>, key: string, member: Member): void {
  if (lists.get(key)?.push(member) === undefined) lists.set(key, [member])
}
