import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { isId, type KeyUse } from '../../core/approval/index.js'
import { splitList } from '../../base/typed-text.js'
import type { ClusterDirectory } from '../../client/api/index.js'
import {
  copyKeyDescription,
  shortCode,
  toBase64,
  type AsyncSigner,
} from '../../core/signing/index.js'
import { badInput, usage } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'
import type { Session } from '../session.js'
import { shellWord, shortPath } from '../terminal-text.js'
import { agentPrefix } from './ssh-keys.js'
import { gather } from '../shared-options.js'
import { makeKeyRequest, noCluster, usesArgument } from '../../tasks/provisioning/index.js'

const defaultUses = 'approve,propose'

interface LocalKey {
  readonly person: string
  readonly signer: AsyncSigner
  /** The key's file, or its `--key` name in the ssh-agent. */
  readonly keyFile: string
  /** True for one of the person's ssh keys. The request is then not written next to it. */
  readonly isSsh?: boolean
  readonly uses: readonly KeyUse[]
  readonly accounts: readonly string[]
  readonly isProtected: boolean
}

export function ownerOf(session: Session, argument: string | undefined): string {
  const person = argument ?? session.person()
  if (person === undefined) {
    throw usage(
      'The owner of the key is missing.',
      'Add --as <person>. An id may contain a-z, 0-9 and "-".',
    )
  }
  if (!isId(person)) {
    const near = person.toLowerCase().replace(/[^a-z0-9]+/g, '-')
    const next = isId(near) ? ` For example: ${near}` : ''
    throw usage(`"${person}" is not a valid id.`, `An id may contain a-z, 0-9 and "-".${next}`)
  }
  if (argument !== undefined && session.options.as !== undefined && session.options.as !== person) {
    throw usage(`Two owners are named: ${person} and ${session.options.as}.`, 'Name only one.')
  }
  return person
}

export function usesOf(text: string): KeyUse[] {
  const known: readonly KeyUse[] = ['propose', 'approve', 'detect', 'analyse', 'check', 'report']
  const words = [...new Set(splitList(text))]
  if (words.includes('check') && words.length > 1) {
    throw usage('A key that signs checks can have no other use.', 'Write --uses check.')
  }
  return words.map((word) => {
    const use = known.find((each) => each === word)
    if (use === undefined)
      throw usage(`"${word}" is not a key use. Choose from: ${known.join(', ')}.`)
    return use
  })
}

/** Returns the cluster that the request is for. Without one, the request can only be used to create a cluster. */
export async function clusterFor(
  session: Session,
  clusterId: string | undefined,
): Promise<{ readonly clusterId: string; readonly material?: ClusterDirectory } | undefined> {
  if (clusterId !== undefined && !/^[0-9a-f]{64}$/.test(clusterId)) {
    throw badInput(
      `"${clusterId}" is not a cluster id.`,
      'A cluster id has 64 hex digits. `countersign genesis` shows it.',
    )
  }
  const material = await session.clusterIfThere()
  if (material === undefined) return clusterId === undefined ? undefined : { clusterId }
  if (clusterId === undefined || clusterId === material.clusterId) {
    return { clusterId: material.clusterId, material }
  }
  return { clusterId }
}

export function keyFolder(
  session: Session,
  cluster: Awaited<ReturnType<typeof clusterFor>>,
): string {
  return cluster?.material === undefined
    ? session.resolve('.')
    : path.join(session.directory, 'people')
}

export async function writeKeyRequest(
  session: Session,
  key: LocalKey,
  cluster: Awaited<ReturnType<typeof clusterFor>>,
): Promise<void> {
  const { person, signer, keyFile, uses, accounts, isProtected } = key
  const holder = {
    clusterId: cluster?.clusterId ?? noCluster,
    person,
    nowMs: session.environment.wallMs(),
  }
  const request = {
    ...(await makeKeyRequest(holder, signer, uses)),
    ...(accounts.length > 0 && { accounts }),
  }
  const beside = key.isSsh ? path.join(keyFolder(session, cluster), person) : keyFile
  const requestFile = `${beside.replace(/\.key\.pem$|\.pem$/, '')}.key-request.json`
  await mkdir(path.dirname(requestFile), { recursive: true, mode: 0o700 })
  await replaceFile(requestFile, `${JSON.stringify(request, null, 2)}\n`)
  const { output } = session
  output.result(
    {
      person,
      keyId: signer.keyId,
      ...copyKeyDescription(request),
      uses: request.uses,
      keyFile,
      requestFile,
      clusterId: cluster?.clusterId ?? null,
    },
    () => [
      `key of ${person}  ${signer.keyId}`,
      `  private key  ${keyFile}${isProtected ? ' (protected by a passphrase)' : ''}`,
      `  request      ${requestFile}`,
      `  public key   ${toBase64(signer.publicKeySpki)}`,
      `  can          ${request.uses.join(', ')}`,
      `  cluster      ${cluster?.clusterId ?? 'none yet: the request can only found one'}`,
      `  fingerprint  ${shortCode(signer.keyId)}`,
    ],
  )
  output.note(
    key.isSsh
      ? 'The private key stays where it is. Do not forward its ssh-agent to a machine whose administrators should not sign as you.'
      : 'Keep the private key secret. The request contains no secret.',
    await nextSteps(session, { ...key, requestFile }, cluster),
  )
}

async function nextSteps(
  session: Session,
  { person, uses, requestFile, keyFile }: LocalKey & { readonly requestFile: string },
  cluster: Awaited<ReturnType<typeof clusterFor>>,
): Promise<string[]> {
  const isInAgent = keyFile.startsWith(agentPrefix)
  const key = shellWord(isInAgent ? keyFile : shortPath(session.environment, keyFile))
  if (cluster === undefined) {
    return [
      'To found a cluster: send the request to the person who runs `countersign init`.',
      'To join a running cluster: this request will not work there. Ask for the',
      'cluster folder (cluster.json, genesis.json, ca.pem), and write a new request:',
      `  countersign key request --as ${person} --key ${key}${usesArgument(uses)} --dir <folder>`,
    ]
  }
  const { material } = cluster
  const usualFile = path.join(session.directory, 'people', `${person}.key.pem`)
  const withKey =
    keyFile === usualFile || (isInAgent && !existsSync(usualFile)) ? '' : ` --key ${key}`
  const isKnown = material === undefined ? undefined : await isPerson(session, material, person)
  // The command for a colleague uses the file's base name. The commands that the owner can run use its local path.
  const sent = shellWord(path.basename(requestFile))
  const here = shellWord(shortPath(session.environment, requestFile))
  const add = `  countersign person add ${person} ${kindOf(uses)} --key-file ${sent}`
  const otherKinds =
    uses.includes('propose') && !uses.includes('approve')
      ? ['  That is for a pipeline or an AI agent. Otherwise use --kind human or --kind service.']
      : []
  const more = [
    `  countersign key add ${person} --key-file ${here}        to add a second key`,
    `  countersign key replace ${person} --key-file ${here}    to replace an old or lost key`,
  ]
  return [
    isKnown === false
      ? 'Next: send the request to a colleague who may add people. They run'
      : 'Next: you or a colleague who may add keys runs',
    ...(isKnown === true ? [] : [add, ...otherKinds]),
    ...(isKnown === undefined ? [`or, if ${person} is already in the cluster:`] : []),
    ...(isKnown === false ? [] : more),
    `When that change is active, run: countersign key ack --as ${person}${withKey}`,
  ]
}

/** Returns whether the person is in the cluster, or undefined if they are not in genesis and no node answers. */
async function isPerson(
  session: Session,
  { genesis }: ClusterDirectory,
  person: string,
): Promise<boolean | undefined> {
  if (genesis.people.some(({ id }) => id === person)) return true
  try {
    // Read anonymously, because the key may not be registered yet.
    const client = await session.client({ proven: false, anonymous: true })
    const { value } = await client.list(`/sys/people/${person}`, { local: true, deadlineMs: 1_500 })
    return value.length > 0
  } catch {
    return undefined
  }
}

/** Returns the `person add` options that fit the key's uses. A key that only proposes is most often an agent's. */
function kindOf(uses: readonly KeyUse[]): string {
  if (uses.includes('approve')) return '--group <group>'
  return uses.includes('propose')
    ? '--kind agent --sponsor <person> --scope <paths>'
    : '--kind service'
}

export const accountOption = [
  '--account <system:name>',
  'an account of the person in a CI system, e.g. github:bob; repeatable',
  gather,
] as const

export const usesOption = [
  '--uses <list>',
  'what the key may sign: propose, approve, detect, analyse, or only check',
  defaultUses,
] as const

export const clusterIdOption = [
  '--cluster-id <id>',
  'the cluster that the key is for (default: the one in --dir, if any)',
] as const
