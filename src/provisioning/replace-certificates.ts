/** Puts the CAs that are trusted from now on into the folders that are here, and sees who has taken them up. */
import type { X509Certificate } from 'node:crypto'
import { chown, copyFile, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from 'node:tls'
import { splitAddress } from '../base/address.js'
import { certificatesIn, summaryOf } from '../base/certificates.js'
import { textIn } from '../base/text.js'
import {
  readFailure,
  type StatusView,
  type ClusterDirectory,
  type ClusterNode,
} from '../client/index.js'
import { syncFolder, writeFileSynced } from '../base/durable-files.js'
import type { Certified } from './enrolment.js'
import { askEveryNode } from '../cli/nodes/ask-every-node.js'
import type { Session } from '../cli/session.js'
import { escapeLine } from '../cli/terminal-text.js'

interface Spread {
  readonly nodes: readonly {
    readonly id: string
    readonly state: 'done' | 'behind' | 'no answer'
  }[]
  /** A line for each node that somebody has to see to. */
  readonly lines: readonly string[]
}

export async function spreadCa(
  session: Session,
  { nodes, directory }: ClusterDirectory,
  trusted: string,
  /** Has this node taken them up? Null: it cannot say. */
  isDone: (answer: Answer) => boolean | null,
): Promise<Spread> {
  const file = path.join(directory, 'ca.pem')
  const places = await nodePlaces(directory)
  for (const { ca } of places.values()) {
    if (ca !== null) await replaceFile(ca, trusted)
  }
  // Last: what names the CAs of the cluster to everybody changes when its nodes can know them.
  await replaceFile(file, trusted)
  session.output.progress('waiting for the nodes to load ca.pem ...')
  // Nodes on other machines wait for somebody to copy it.
  const endAtMs = performance.now() + (places.size === 0 ? 0 : loadedWithinMs)
  for (;;) {
    const answers = await askNodes(session)
    const states = nodes.map(({ id }) => {
      const answer = answers.get(id)
      const state = answer === undefined ? 'no answer' : isDone(answer) === true ? 'done' : 'behind'
      return { id, state } as const
    })
    const open = nodes.filter((_, at) => states[at]?.state !== 'done')
    const shown = await Promise.all(open.map((node) => shownBy(node, session.eachNodeMs)))
    if (shown.every((one) => one === 'nobody') || performance.now() > endAtMs) {
      return { nodes: states, lines: states.flatMap((one) => lineFor(one, file)) }
    }
    await delay(askEveryMs)
  }
}

function lineFor({ id, state }: Spread['nodes'][number], file: string): readonly string[] {
  if (state === 'done') return []
  const why = state === 'behind' ? 'has not loaded the new ca.pem' : 'does not answer'
  return [
    `  ${escapeLine(id)} ${why}. If it runs on another machine, copy ${escapeLine(file)} into its folder there.`,
  ]
}

/** A node looks at its files every few seconds. */
const loadedWithinMs = 10_000
const askEveryMs = 500

type Answer = Pick<StatusView, 'nodeId' | 'certificates'>

/** What the running nodes use and trust, by id; a node that does not answer is missing. */
export async function askNodes(session: Session): Promise<ReadonlyMap<string, Answer>> {
  const client = await session.client({ proven: false, asNobody: true })
  const statuses = await askEveryNode(client, session.eachNodeMs)
  return new Map(statuses.map((status) => [status.nodeId, status]))
}

/** Null: an older build, which does not say it. */
export function trusts({ certificates }: Answer, authority: string): boolean | null {
  const known = certificates.filter(({ kind }) => kind === 'ca')
  return known.length === 0 ? null : known.some(({ fingerprint }) => fingerprint === authority)
}

/** Of the CA that issued what the node uses itself. */
export function issuerUsedBy({ nodeId, certificates }: Answer): string | null {
  return certificates.find(({ kind, name }) => kind === 'node' && name === nodeId)?.issuer ?? null
}

export function hostOf({ client }: Pick<ClusterNode, 'client'>): string {
  return splitAddress(client).host
}

/**
 * Whatever it shows, also one that has ended: nothing is said to it. Null: it does not answer. `nobody`: and will
 * not, for nothing listens there.
 */
export function shownBy(
  { client }: ClusterNode,
  waitMs: number,
): Promise<X509Certificate | null | 'nobody'> {
  const { host, port } = splitAddress(client)
  return new Promise((resolve) => {
    const to = { host, port, ALPNProtocols: ['h2'] }
    const socket = connect({ ...to, rejectUnauthorized: false })
    const end = (shown: X509Certificate | null | 'nobody'): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(shown)
    }
    const timer = setTimeout(end, waitMs, null)
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      end(code === 'ECONNREFUSED' ? 'nobody' : null)
    })
    socket.once('secureConnect', () => {
      end(socket.getPeerX509Certificate() ?? null)
    })
  })
}

export type Use = 'in use' | 'not yet' | 'no answer'

/** Waits a moment for the node to take up the certificate with this fingerprint. */
export async function useOf(node: ClusterNode, fingerprint: string, eachMs: number): Promise<Use> {
  const endAtMs = performance.now() + loadedWithinMs
  for (;;) {
    const shown = await shownBy(node, eachMs)
    if (shown === 'nobody') return 'no answer'
    if (shown !== null && summaryOf(shown).fingerprint === fingerprint) return 'in use'
    if (performance.now() > endAtMs) return shown === null ? 'no answer' : 'not yet'
    await delay(askEveryMs)
  }
}

/** Where the certificates of nodes and edges lie, and how new ones take their place. */
export interface CertificatePlace {
  /** Id of the node; null: a port that only serves, like that of an edge. */
  readonly node: string | null
  readonly ca: string | null
  readonly certificate: string
  readonly key: string
  /** The folder of the node is on this machine: the files are made here to be copied there. */
  readonly copyTo?: string
  /** The node made its own key, and keeps it. */
  readonly kept?: Certified
}

/** Of the nodes whose folders are in this directory, by id. */
export async function nodePlaces(
  directory: string,
): Promise<ReadonlyMap<string, CertificatePlace>> {
  const nodes = path.join(directory, 'nodes')
  const places = new Map<string, CertificatePlace>()
  for (const id of (await readdir(nodes).catch(() => [])).sort()) {
    const place = await placeIn(path.join(nodes, id))
    if (place !== null) places.set(place.node ?? id, place)
  }
  return places
}

/** As node.json there says; null when the folder is of no node. */
export async function placeIn(folder: string): Promise<CertificatePlace | null> {
  const file = path.join(folder, 'node.json')
  const text = await readFile(file)
    .then(textIn)
    .catch((error: unknown) => {
      if (['ENOENT', 'ENOTDIR'].includes(String((error as NodeJS.ErrnoException).code))) return null
      throw readFailure(file, error)
    })
  if (text === null) return null
  try {
    const { nodeId, tls } = JSON.parse(text) as {
      readonly nodeId: string
      readonly tls: Readonly<Record<'caFile' | 'certificateFile' | 'keyFile', string>>
    }
    const [ca, certificate, key] = [tls.caFile, tls.certificateFile, tls.keyFile].map((name) =>
      path.resolve(folder, name),
    )
    return { node: nodeId, ca: ca ?? '', certificate: certificate ?? '', key: key ?? '' }
  } catch (error) {
    throw readFailure(file, error)
  }
}

/** Names and addresses that the certificate in this file carries; null when there is none. */
export async function namesIn(file: string): Promise<readonly string[] | null> {
  const text = await readFile(file)
    .then(textIn)
    .catch(() => null)
  if (text === null) return null
  try {
    return namesOf(certificatesIn(text)[0]?.subjectAltName)
  } catch {
    return null
  }
}

/** `DNS:a, IP Address:b`: names of ours have no unusual characters, which Node would quote. */
export function namesOf(subjectAltName: string | undefined): readonly string[] | null {
  if (subjectAltName === undefined) return null
  return subjectAltName.split(', ').map((name) => name.replace(/^(DNS|IP Address):/, ''))
}

/**
 * Whole or not at all, with the owner of what was there: the node may run as another user. What was there is
 * kept beside as `<file>.old`, until the next time.
 */
export async function replaceFile(file: string, content: string, mode = 0o644): Promise<void> {
  const before = await stat(file).catch(() => null)
  const draft = `${file}.new`
  await rm(draft, { force: true })
  await writeFileSynced(draft, content, before === null ? mode : before.mode & 0o777)
  if (before !== null) {
    await copyFile(file, `${file}.old`)
    if (process.getuid?.() === 0) {
      for (const made of [draft, `${file}.old`]) await chown(made, before.uid, before.gid)
    }
  }
  await rename(draft, file)
  await syncFolder(path.dirname(file))
}
