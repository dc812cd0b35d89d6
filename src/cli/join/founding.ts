/** `join` with a founding invitation: a person or a node becomes part of a cluster that does not exist yet. */
import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { exists, refuseExisting } from '../../base/durable-files.js'
import { usage } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'
import { readClusterDirectory } from '../../client/api/index.js'
import { readDocument } from '../../domain/formats/index.js'
import {
  checkPublicFiles,
  decodeArrival,
  decodeEnrolment,
  endpointsText,
  jsonText,
  makeKeyRequest,
  noCluster,
  nodeRequestSuffix,
  parseNodeEndpoints,
  readAccounts,
  reportDone,
  waitForCluster,
  writePublicFiles,
  type Arrival,
  type Destination,
  type Founded,
} from '../../tasks/provisioning/index.js'
import { asJson, shortCode } from '../../core/signing/index.js'
import { briefGenesisLines } from '../init/summary.js'
import {
  folderForNewCluster,
  hasCluster,
  knownClusters,
  listFolder,
  rememberAndWarn,
} from '../known-clusters.js'
import { installEnrolment } from '../nodes/accept-enrolment.js'
import { makeNodeKeys } from '../nodes/new-node-keys.js'
import { ownerOf } from '../people/key-request-file.js'
import { genesisLines } from '../present/genesis-sheet.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { findOrMakeKey, keyAdvice, moveKey } from './find-or-make-key.js'
import type { JoinOptions } from './options.js'
import { startNode } from './start-node.js'

export function joinFounding(
  session: Session,
  invitation: Destination,
  options: JoinOptions,
): Promise<void> {
  const { node } = options
  if (node !== undefined) return joinAsNode(session, invitation, { ...options, node })
  if (session.person() === undefined) {
    throw usage('Say who joins.', 'Add --as NAME for a person, or --node ID=HOST for a machine.')
  }
  return joinAsPerson(session, invitation, options)
}

async function joinAsPerson(
  session: Session,
  invitation: Destination,
  options: JoinOptions,
): Promise<void> {
  const { environment, directory, output } = session
  const person = ownerOf(session, undefined)
  const accounts = readAccounts(options.account)
  const list = session.isFolderNamed ? undefined : listFolder(environment)
  const keyIn = (folder: string): string => path.join(folder, 'people', `${person}.key.pem`)
  const recordIn = (folder: string): string =>
    path.join(folder, 'people', `${person}.${recordName(invitation)}`)
  // The folder in the user's list is named after the cluster, so the key waits elsewhere until the name is known.
  const file = keyIn(list === undefined ? directory : path.join(list, '.joining'))
  const candidates =
    list === undefined ? [directory] : knownClusters(environment).map((each) => each.folder)

  let folder: string | undefined
  for (const each of candidates.filter(hasCluster)) if (await exists(recordIn(each))) folder = each
  let advice: string[] = []
  if (folder === undefined) {
    if (list === undefined && hasCluster(directory)) await refuseExisting([directory])
    const key = await findOrMakeKey(session, { ...options, person, file })
    const holder = { clusterId: noCluster, person, nowMs: environment.wallMs() }
    const request = await makeKeyRequest(holder, key.signer, ['approve', 'propose'])
    const self = decodeArrival(
      asJson({
        person: { ...request, ...(accounts.length > 0 && { accounts }) },
      }),
    )
    const { files } = await handIn(session, invitation, self)
    const founded = checkPublicFiles(files, self)
    folder =
      list === undefined
        ? directory
        : folderForNewCluster(environment, founded.genesis.name, founded.clusterId)
    await mkdir(path.dirname(recordIn(folder)), { recursive: true, mode: 0o700 })
    await replaceFile(recordIn(folder), jsonText(self.handedIn))
    // Nobody may replace the CA or the addresses of a cluster that this user already has.
    if (!hasCluster(folder)) await writePublicFiles(folder, files, founded)
    advice = keyAdvice(key, file)
  }
  const { genesis, clusterId } = await readClusterDirectory(folder)
  rememberAndWarn(session, genesis.name, folder, person)
  await moveKey(file, keyIn(folder))
  const self = decodeArrival(await readDocument(recordIn(folder)))
  await reportDone(invitation, self.handedIn)
  show(session, self, { genesis, clusterId }, folder)
  output.note(advice, `Then see whether the nodes run: countersign status${session.dirOption}`)
}

async function joinAsNode(
  session: Session,
  invitation: Destination,
  options: JoinOptions & { readonly node: string },
): Promise<void> {
  const { id } = parseNodeEndpoints(options.node)
  const folder = session.resolve(options.place ?? id)
  const configuration = path.join(folder, 'node.json')
  const record = path.join(folder, recordName(invitation))
  const isEnrolled = await exists(configuration)
  // A node of another cluster, such as a rehearsal, must not be started in place of the new one.
  if (isEnrolled && !(await exists(record))) await refuseExisting([folder])
  const self = await ownNodeRequest(session, options, folder)
  if (!isEnrolled) {
    const { files, enrolment = null } = await handIn(session, invitation, self)
    const founded = checkPublicFiles(files, self)
    const source = "The founder's enrolment"
    const { place } = self.request
    const { certificate } = decodeEnrolment(enrolment, source)
    await replaceFile(record, jsonText(self.handedIn))
    await installEnrolment(
      session,
      { place, genesis: files.genesis, ca: files.ca, certificate, members: [] },
      folder,
      source,
    )
    show(session, self, founded, folder)
  }
  await reportDone(invitation, self.handedIn)
  await startNode(session, configuration, options)
}

/** Reads the request of an earlier run, or else makes the node's keys. */
async function ownNodeRequest(
  session: Session,
  options: JoinOptions & { readonly node: string },
  folder: string,
): Promise<Extract<Arrival, { kind: 'node' }>> {
  const place = parseNodeEndpoints(options.node)
  const file = path.join(folder, `${place.id}${nodeRequestSuffix}`)
  if (!(await exists(file))) await makeNodeKeys(session, options)
  const self = decodeArrival({ node: await readDocument(file) })
  if (self.kind !== 'node') throw new Error('the request of a node was read as that of a person')
  const made = endpointsText(self.request.place)
  const listen = self.request.listen
  if (made === endpointsText(place) && listen === options.listen) return self
  throw usage(
    `The keys in ${folder} were made for --node ${made}${listen === undefined ? '' : ` --listen ${listen}`}.`,
    `Repeat those options. For another address, before the cluster exists: delete the folder, and have the founder remove ${self.code}.`,
  )
}

/** The file that says that a folder came from this invitation. It holds the request, and no secret. */
function recordName({ pin }: Destination): string {
  return `joined-${pin.slice(0, 16)}.json`
}

async function handIn(
  session: Session,
  invitation: Destination,
  self: Arrival,
): ReturnType<typeof waitForCluster> {
  const { output } = session
  const { kind, id, code } = self
  output.result({ event: 'requested', kind, id, shortCode: code }, () => [
    `fingerprint of ${id}  ${output.style.bold(code)}`,
  ])
  const { stop, done } = session.abortOnInterrupt()
  return waitForCluster(invitation, self.handedIn, {
    signal: stop.signal,
    onContact(hasContact) {
      output.note(
        hasContact
          ? 'The founder has your request. Tell them that fingerprint, by phone or in person. Waiting for the cluster ...'
          : 'The founder does not answer. Trying again until the invitation ends ...',
      )
    },
  }).finally(done)
}

function show(
  { output }: Session,
  { kind, id }: Arrival,
  { genesis, clusterId }: Founded,
  folder: string,
): void {
  const code = shortCode(clusterId)
  output.result(
    { event: 'joined', kind, id, folder, name: genesis.name, clusterId, shortCode: code, genesis },
    () => [
      ...(output.detail === 'whole'
        ? [...genesisLines(genesis), '']
        : kind === 'person'
          ? briefGenesisLines(genesis)
          : []),
      `${id} is in the cluster "${genesis.name}". Its files are in ${escapeLine(folder)}`,
      `  people  ${genesis.people.flatMap((one) => (one.kind === 'human' ? [one.id] : [])).join(', ')}`,
      `  nodes   ${genesis.nodes.map((node) => `${node.id} (${escapeLine(node.address)})`).join(', ')}`,
      `  fingerprint of the cluster  ${output.style.bold(code)}`,
    ],
  )
  output.note(
    'Before you trust it, ask each of these people whether they see the same fingerprint for the cluster.',
    'A name that nobody answers for may be a key of the founder, or of a stranger.',
  )
}
