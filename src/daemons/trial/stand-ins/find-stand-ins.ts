/** Finds all that a configuration needs from outside its trial. The texts are never rewritten, so their line numbers hold. */
import path from 'node:path'
import { fileStandIns } from './files.js'
import { defaultFolders, folderStandIns } from './folders.js'
import { HostFiles, presenceOf } from './host-files.js'
import { addressesIn, hostsIn } from './network.js'
import { survey, type HostSurvey } from './survey.js'

export interface StandInsRequest {
  /** The rendered files, the variables as `NAME=value`, the words of the commands in their order, and URLs. */
  readonly texts: readonly string[]
  /** The texts with the active values. They are approved, so their paths may be looked up on this machine. */
  readonly activeTexts: readonly string[]
  /** Where relative paths may start. */
  readonly folders: readonly string[]
  /** The paths that the trial fills itself, with rendered files and copies. They get no stand-ins. */
  readonly given?: readonly string[]
  readonly programs?: readonly string[]
  /** True if the live service runs on this machine. */
  readonly isLive?: boolean
  readonly isVisible: (path: string) => Promise<boolean>
}

export interface StandIns {
  readonly files: { path: string; content: Uint8Array; mode: number }[]
  readonly scratch: string[]
  readonly hosts: string[]
  readonly addresses: string[]
  readonly logs: string[]
  /** The hosts, addresses and paths that only the proposal names, and that the trial takes on trust. */
  readonly assumed: readonly string[]
  /** The files whose real content the trial lacks, as a program may spell them. */
  readonly unseen: readonly string[]
  readonly counts: Readonly<Record<'hosts' | 'certificates' | 'files' | 'folders', number>>
}

const filesMax = 500
const foldersMax = 200

export async function findStandIns(request: StandInsRequest): Promise<StandIns> {
  const { texts, activeTexts, folders, given = [], programs = [] } = request
  const host = new HostFiles(request.isVisible, given)
  const active = await survey(activeTexts, folders, host)
  host.isComplete = request.isLive === true && !(await lacksActivePaths(active, host))
  const tried = texts === activeTexts ? active : await survey(texts, folders, host)
  const { hosts, certain } = hostsIn(tried.words, active.words)
  const addresses = addressesIn(tried.words)
  const named = await folderStandIns(tried, active, host)
  const defaults = await defaultFolders(programs, [
    ...folders,
    ...given,
    ...active.words.map(({ text }) => text),
  ])
  const scratch = [...new Set([...defaults, ...named.scratch])].slice(0, foldersMax)
  const standIns = await fileStandIns(tried, active, host)
  const made = standIns.flatMap(({ text, ...rest }) =>
    text === undefined ? [] : { ...rest, text },
  )
  // One path cannot be both a file and a folder.
  const taken = new Set(
    [...scratch, ...made.map((one) => path.dirname(one.path))].flatMap(withParents),
  )
  const files = made.filter((one) => !taken.has(one.path)).slice(0, filesMax)
  const known = new Set([
    ...hostsIn(active.words, active.words).hosts,
    ...addressesIn(active.words),
    ...defaults,
  ])
  const assumed = [
    ...certain,
    ...addresses,
    ...named.assumed,
    ...files.flatMap((one) => (one.isAssumed === true ? one.spelling : [])),
  ]
  const stores = trustStoresIn(texts)
  const countOf = (some: typeof files): number =>
    new Set(some.flatMap(({ spelling }) => (stores.has(spelling) ? [] : spelling))).size
  const certificates = countOf(files.filter(({ text }) => text.includes('BEGIN CERTIFICATE')))
  const isSeen = await Promise.all(named.scratch.map((folder) => host.isVisible(folder)))
  return {
    files: files.map((one) => ({ path: one.path, content: Buffer.from(one.text), mode: 0o600 })),
    scratch,
    hosts,
    addresses,
    logs: [...new Set(tried.paths.flatMap((one) => (one.role === 'log' ? one.path : [])))],
    assumed: [...new Set(assumed)].filter((one) => !known.has(one)),
    unseen: [
      ...new Set(
        standIns.flatMap((one) => (one.isFaithful === true ? [] : [one.path, one.spelling])),
      ),
    ],
    counts: {
      hosts: certain.length,
      certificates,
      files: countOf(files) - certificates,
      folders: isSeen.filter((seen) => !seen).length,
    },
  }
}

const trustVariable =
  /^(?:(?:NIX_)?SSL_CERT_FILE|PIP_CERT|[A-Z\d_]{1,40}_(?:CA_BUNDLE|CA_CERTS(?:_FILE)?|CAINFO|ROOTS_FILE_PATH))=(\S+)$/

/** Many machines tell every program where their trusted authorities are. Those are no certificates of the service. */
function trustStoresIn(texts: readonly string[]): ReadonlySet<string> {
  return new Set(texts.flatMap((text) => trustVariable.exec(text)?.[1] ?? []))
}

/** A file agent in a container of its own may not have the volumes of its service. */
async function lacksActivePaths({ paths }: HostSurvey, host: HostFiles): Promise<boolean> {
  for (const { role, spelling, path: file } of paths) {
    if (!path.isAbsolute(spelling) || /[$%*]/.test(file) || (await host.isGiven(file))) continue
    const needed = role === 'credential' ? file : role === 'log' ? path.dirname(file) : undefined
    if (needed !== undefined && (await presenceOf(needed)) === 'missing') return true
  }
  return false
}

const withParents = (folder: string): string[] =>
  folder === '/' ? [] : [folder, ...withParents(path.dirname(folder))]
