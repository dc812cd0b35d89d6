/** Finds each service in each environment, and its replicas. */
import { isSystemPath, type Id, type ServiceRecord } from '../../../core/approval/index.js'
import { eachInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import { isUnwell, type KnownReplica } from '../../rollouts/index.js'
import { releaseTargetAt } from '../../kubernetes/index.js'
import { listServices } from '../services.js'
import type { Environments, Location } from '../../environments/index.js'
import type { Folders } from './folders.js'
import { targetsOf } from './targets.js'
import { covers, readOfGlob, readsCovering, withoutCovered } from '../../../base/prefixes.js'

/** One service in one environment. */
export interface FleetMember extends Location {
  readonly record?: ServiceRecord
  /** The name of its record, or the one that its replicas give. */
  readonly name: Id | undefined
  readonly folder: string
  readonly reads: readonly string[]
  readonly targets: readonly string[]
  units: readonly KnownReplica[]
}

export function* findMembers(
  folders: Folders,
  environments: Environments,
  units: readonly KnownReplica[],
): Steps<readonly FleetMember[]> {
  const records = listServices(folders.current().state)
  const members = new Members(environments)
  yield* members.addRecords(records.filter(({ status }) => status !== 'removed'))
  const replicas = yield* groupInSteps(units, (replica) => {
    const isGone =
      replica.isReplaced === true || (replica.presence === 'left' && !isUnwell(replica))
    return isGone
      ? ''
      : `${replica.person} ${givenNameOf(replica) ?? ''} ${replica.reads.join(' ')}`
  })
  for (const [key, alike] of replicas) {
    yield 0
    const [replica] = alike
    if (replica === undefined || key === '') continue
    if (folders.current().state.governance.person(replica.person)?.status === 'removed') continue
    const reads = replica.reads.filter((one) => !isSystemPath(one) && folders.access.mayWatch(one))
    let member = members.find(replica, reads)
    const hasOwn = givenNameOf(replica) !== undefined || reads.some((one) => !members.isShared(one))
    if (member === undefined && hasOwn && (yield* isService(folders, alike, reads)))
      member = members.addUnrecorded(replica, reads)
    if (member !== undefined) member.units = member.units.concat(alike)
  }
  return members.all
}

/** Anybody can read an invented prefix, and tools read the whole tree. Neither makes a service. */
function* isService(
  folders: Folders,
  replicas: readonly KnownReplica[],
  reads: readonly string[],
): Steps<boolean> {
  const isReporting = replicas.some(({ presence }) => presence !== 'unreporting')
  for (const read of reads) {
    if (isReporting && folders.access.seesAllOf(read)) return true
    if ((isReporting || read !== '/') && (yield* folders.visible(read)).length > 0) return true
  }
  return false
}

/** A program that is given no name of a service uses that of its replica. */
function givenNameOf(replica: KnownReplica): Id | undefined {
  const name = replica.readMode?.service
  return name === replica.unit ? undefined : name
}

const readsOf = ({ reads }: ServiceRecord): readonly string[] =>
  withoutCovered(reads.map(readOfGlob))

/** A release is one path. Any other path stands for the folder that it is in. */
function folderOf(read: string): string {
  return releaseTargetAt(read) === null ? read.slice(0, read.lastIndexOf('/') + 1) : read
}

class Members {
  readonly all: FleetMember[] = []
  readonly #environments: Environments
  readonly #byName = new Map<string, FleetMember[]>()
  readonly #byFolder = new Map<string, FleetMember[]>()
  /** The number of records that read each folder. */
  readonly #readers = new Map<string, number>()
  readonly #shared = new Set<string>()

  constructor(environments: Environments) {
    this.#environments = environments
  }

  /** Reports whether services take these values beside their own. Such a prefix is no service. */
  isShared(read: string): boolean {
    return readsCovering(read).some((one) => this.#shared.has(one))
  }

  *addRecords(records: readonly ServiceRecord[]): Steps<void> {
    yield* eachInSteps(records, (record) => {
      for (const prefix of record.defaultPrefixes?.slice(1) ?? []) this.#shared.add(prefix)
      for (const folder of new Set(readsOf(record).map(folderOf)))
        this.#readers.set(folder, (this.#readers.get(folder) ?? 0) + 1)
    })
    for (const record of records) {
      this.#addRecord(record)
      yield 0
    }
  }

  addUnrecorded(replica: KnownReplica, reads: readonly string[]): FleetMember {
    const folder = this.#folderOfReplica(replica, reads)
    return this.#add({ name: givenNameOf(replica), folder, reads: withoutCovered(reads) })
  }

  /** The key of a joined service decides. Other replicas go by the name that they give, and then by what they read. */
  find(replica: KnownReplica, reads: readonly string[]): FleetMember | undefined {
    const isRead = ({ folder }: FleetMember): boolean =>
      reads.some((read) => covers(folder, read) || covers(read, folder))
    const joined = this.#byName.get(replica.person)?.filter(({ record }) => record?.prefixes.length)
    if (joined?.length) return joined.find(isRead) ?? joined[0]
    if (reads.length === 0) return undefined
    const name = givenNameOf(replica)
    const namesakes = this.#byName.get(name ?? replica.person) ?? []
    const named =
      namesakes.find(isRead) ??
      namesakes.find(({ record }) => reads.every((read) => record?.defaultPrefixes?.includes(read)))
    if (named !== undefined) return named
    const own = this.#folderOfReplica(replica, reads)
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
    const [own = this.#ownFolder(record.name, all), ...shared] = record.defaultPrefixes ?? []
    const { rest } = locate(own)
    const twins = [
      ...all.map(folderOf).filter((one) => locate(one).rest === rest && !shared.includes(one)),
      own,
    ]
    const byEnvironment = new Map(twins.map((one) => [locate(one).environment, one]))
    for (const [environment, folder] of byEnvironment) {
      const isOwn = (name: string): boolean => name === environment || !byEnvironment.has(name)
      const reads = all.filter(
        (read) => isOwn(locate(read).environment) || (folder === own && shared.includes(read)),
      )
      this.#add({ record, name: record.name, folder, reads })
    }
  }

  /** `exec` and the library name their own prefix first. */
  #folderOfReplica(replica: KnownReplica, reads: readonly string[]): string {
    const kind = replica.readMode?.kind
    const isOrdered = kind === 'environment' || kind === 'library'
    const unshared = reads.filter((read) => !this.isShared(read))
    const own = isOrdered ? unshared.slice(0, 1) : unshared
    return this.#ownFolder(givenNameOf(replica), own.length > 0 ? own : reads)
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

  #add(given: Pick<FleetMember, 'record' | 'name' | 'folder' | 'reads'>): FleetMember {
    const targets = targetsOf(given.folder, given.reads)
    const member = { ...given, ...this.#environments.locate(given.folder), targets, units: [] }
    this.all.push(member)
    append(this.#byFolder, member.folder, member)
    if (member.name !== undefined) append(this.#byName, member.name, member)
    return member
  }
}

function append(lists: Map<string, FleetMember[]>, key: string, member: FleetMember): void {
  if (lists.get(key)?.push(member) === undefined) lists.set(key, [member])
}
