/** Chooses the files that a trial gets in the place of those that it must not see. */
import path from 'node:path'
import { credentialContent, withMadeUpKey, type CredentialKind } from '../../made-up/index.js'
import { presenceOf, type HostFiles } from './host-files.js'
import { credentialAt } from './path-roles.js'
import type { FoundPath, HostSurvey } from './survey.js'
import { isMistyped } from './typos.js'

export interface FileStandIn {
  readonly path: string
  readonly spelling: string
  /** Undefined if nothing can stand in for the file. */
  readonly text: string | undefined
  /** True if the stand-in is known to have the form of the real file, so that an error about it is a real one. */
  readonly isFaithful?: boolean
  /** True if only the proposal names the file, and it is not known to exist. */
  readonly isAssumed?: boolean
}

const standInsMax = 2000

type Credential = Extract<FoundPath, { role: 'credential' }>

interface Context {
  readonly host: HostFiles
  readonly approved: ReadonlySet<string>
  /** False on a machine that only tries. There, a missing credential says nothing about the live service. */
  readonly hasCredentials: boolean
  /** True if the owner has copied the keys in, so that the real certificates match. */
  readonly hasRealKeys: boolean
}

export async function fileStandIns(
  tried: HostSurvey,
  active: HostSurvey,
  host: HostFiles,
): Promise<FileStandIn[]> {
  // The active paths count too: a proposal must not uncover a token file by no longer calling it one.
  const paths = [...active.paths, ...tried.paths]
  const credentials = mergeKinds(paths.filter(isCredential))
  const keys = credentials.filter(({ kind }) => kind === 'key')
  const secrets = active.paths
    .filter(isCredential)
    .filter(({ kind }) => ['key', 'combined', 'token', 'password'].includes(kind))
  const context: Context = {
    host,
    approved: new Set(active.paths.map((one) => one.path)),
    hasCredentials:
      host.isComplete ||
      (await Promise.all(secrets.map((one) => presenceOf(one.path)))).includes('file'),
    hasRealKeys:
      keys.length > 0 &&
      (
        await Promise.all(
          keys.map(async (key) => (await host.isVisible(key.path)) && host.isGiven(key.path)),
        )
      ).every(Boolean),
  }
  const found = new Map<string, FileStandIn>()
  const done = new Set<string>()
  for (const one of [
    ...credentials,
    ...paths.filter(({ role }) => role === 'include' || role === 'input'),
  ]) {
    if (found.has(one.path) || host.holdsGiven(one.path) || (await host.isGiven(one.path))) continue
    const key = `${isCredential(one) ? one.kind : one.role} ${one.path}`
    if (done.has(key) || found.size >= standInsMax) continue
    done.add(key)
    const standIns = await (isCredential(one)
      ? forCredential(one, context)
      : forInput(one, context))
    for (const standIn of standIns) found.set(standIn.path, standIn)
  }
  return [...found.values()]
}

const isCredential = (one: FoundPath): one is Credential => one.role === 'credential'

/** A file holds both the certificate and the key if it is named as both, or if no key is named at all. */
function mergeKinds(credentials: readonly Credential[]): Credential[] {
  const filesOf = (kind: CredentialKind): Set<string> =>
    new Set(credentials.flatMap((one) => (one.kind === kind ? one.path : [])))
  const others = new Map([
    ['key', filesOf('certificate')],
    ['certificate', filesOf('key')],
  ])
  return credentials.map((one) => {
    const other = others.get(one.kind)
    const isBoth =
      other !== undefined &&
      one.path.endsWith('.pem') &&
      (other.has(one.path) || (other.size === 0 && one.kind === 'certificate'))
    return isBoth ? { ...one, kind: 'combined' } : one
  })
}

async function forCredential(one: Credential, context: Context): Promise<FileStandIn[]> {
  const { host, approved } = context
  const { path: file, spelling, kind } = one
  const isApproved = approved.has(file)
  const presence = await (isApproved ? presenceOf(file) : host.publicPresenceOf(file))
  if (presence === 'folder' || (presence !== 'file' && /\/(certs|ssl|private)?$/.test(spelling)))
    return forFolder(one, context)
  if (presence === 'file' && (await host.isVisible(file))) return forVisible(one, context)
  const isAssumed = !isApproved && presence !== 'file'
  if (isAssumed && presence === 'missing' && context.hasCredentials) return []
  if (
    isAssumed &&
    (await isMistyped(file, [...approved, ...(await host.list(path.dirname(file)))]))
  )
    return []
  const standIn = { path: file, spelling, text: credentialContent(kind, file), isAssumed }
  // SSH compares a key with the public key beside it, unless that file is empty.
  const hasPublic = kind === 'key' && (await host.read(`${file}.pub`)) !== ''
  return hasPublic ? [standIn, { path: `${file}.pub`, spelling, text: '' }] : [standIn]
}

async function forVisible(
  { path: file, spelling, kind }: Credential,
  { host, hasRealKeys }: Context,
): Promise<FileStandIn[]> {
  // A secret is often mounted readable for all.
  if (kind === 'token' || kind === 'password' || kind === 'ticketKey')
    return [{ path: file, spelling, text: credentialContent(kind, file) }]
  if ((kind !== 'certificate' && kind !== 'combined') || hasRealKeys) return []
  const real = await host.read(file)
  const text = withMadeUpKey(real)
  if (text === real) return []
  const standIns: FileStandIn[] = [{ path: file, spelling, text, isFaithful: true }]
  // Some programs look for the key beside the certificate.
  for (const key of kind === 'combined' ? [`${file}.key`, file.replace(/(\.\w+)?$/, '.key')] : []) {
    if ((await host.publicPresenceOf(key)) === 'file' && !(await host.isGiven(key)))
      standIns.push({ path: key, spelling: key, text: credentialContent('key', key) })
  }
  return standIns
}

/** A program loads every certificate in such a folder, and needs at least one. */
async function forFolder(folder: Credential, context: Context): Promise<FileStandIn[]> {
  if (folder.kind !== 'combined' && folder.kind !== 'certificate') return []
  const standIns: FileStandIn[] = []
  for (const file of await context.host.list(folder.path)) {
    if (
      credentialAt(file) === undefined ||
      (await context.host.publicPresenceOf(file)) === 'folder'
    )
      continue
    standIns.push({ path: file, spelling: file, text: credentialContent('combined', file) })
  }
  if (standIns.length > 0 || (await context.host.isVisible(folder.path))) return standIns
  const file = path.join(folder.path, 'stand-in.pem')
  return [{ path: file, spelling: folder.spelling, text: credentialContent('combined', file) }]
}

/** An empty file serves for a private one only if the active values show whether the program starts with that. */
async function forInput(
  { path: file, spelling, role }: FoundPath,
  { host, approved, hasCredentials }: Context,
): Promise<FileStandIn[]> {
  if (await host.isVisible(file)) return []
  const isApproved = approved.has(file)
  const presence = await (isApproved ? presenceOf(file) : host.publicPresenceOf(file))
  const mayBeElsewhere = !hasCredentials && /\.(p12|pfx|jks|der|keytab)$/.test(file)
  if (
    (presence === 'missing' && !mayBeElsewhere) ||
    (!isApproved && (await isMistyped(file, approved)))
  )
    return []
  return [
    {
      path: file,
      spelling,
      text: isApproved && presence === 'file' && role === 'include' ? '' : undefined,
    },
  ]
}
