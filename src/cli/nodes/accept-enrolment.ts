/** `key ack --node`: checks a node's enrolment (certificate and genesis) against its keys, and completes its folder. */
import { readFile } from 'node:fs/promises'
import { decodeGenesis, type Genesis, type GenesisNode } from '../../core/approval/index.js'
import { identityProblem } from '../../base/certificates.js'
import { decodeLeniently } from '../../base/text.js'
import { nodeCode } from '../../domain/review/index.js'
import { shortCode } from '../../core/signing/index.js'
import { readKeyFile } from '../../core/signing/key-file.js'
import { initialiseDataDirectory } from '../../server/storage/index.js'
import { badInput, failure, unlessRefused } from '../../base/failures.js'
import {
  detectorOf,
  joiningNodeFile,
  jsonText,
  nodeDocument,
  nodeFile,
  nodeRequestSuffix,
  readEnrolment,
  readNodeRequest,
  serviceRequests,
  serviceSteps,
  type Enrolment,
  type NodeRequest,
} from '../../tasks/provisioning/index.js'
import { exists } from '../../base/durable-files.js'
import { replaceFile } from '../../base/replace-file.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord, shortPath } from '../terminal-text.js'
import path from 'node:path'

/** `place` is the folder that `key new --node` created. The default is `./<id>`. */
export async function acceptEnrolment(
  session: Session,
  file: string,
  place: string | undefined,
): Promise<void> {
  const { output, environment } = session
  const enrolment = await readEnrolment(session.resolve(file))
  const { id } = enrolment.place
  const folder = session.resolve(place ?? id)
  const installed = await installEnrolment(session, enrolment, folder, file)
  const { genesis, clusterId, configuration, isFounder, serviceFiles } = installed
  const code = shortCode(clusterId)
  output.result({ node: id, folder, configuration, clusterId, shortCode: code }, () => [
    `${id} is ready for the cluster "${escapeLine(genesis.name)}"`,
    `  fingerprint of the cluster  ${code}`,
  ])
  output.note(
    'Compare that fingerprint with the one that `countersign genesis` shows the others. Then start the node:',
    `  countersign node --config ${shellWord(shortPath(environment, configuration))}`,
    isFounder || enrolment.restored
      ? []
      : ['It takes part once the change that adds it is approved.'],
    serviceFiles.length > 0 && [
      `Send ${serviceFiles.join(' and ')} from its folder to a person who may add people.`,
      serviceSteps(id, '<person>', '.'),
    ],
  )
}

interface InstalledNode {
  readonly genesis: Genesis
  readonly clusterId: string
  /** The node's node.json. */
  readonly configuration: string
  readonly isFounder: boolean
  /** The key requests that were written for the node's services, if genesis does not have their keys. */
  readonly serviceFiles: readonly string[]
}

/** Checks the enrolment and completes the folder, and prints nothing. `source` names the enrolment in errors. */
export async function installEnrolment(
  { environment }: Session,
  enrolment: Enrolment,
  folder: string,
  source: string,
): Promise<InstalledNode> {
  const { ca, certificate, members } = enrolment
  const { id } = enrolment.place
  const inFolder = (name: string): string => path.join(folder, name)
  const request = await waitingRequest(folder, id)
  const { genesis, clusterId } = unlessRefused(decodeGenesis(Buffer.from(enrolment.genesis)))

  const self = nodeDocument(request.place, request.keys, { owner: '', role: 'voter' })
  const isFounder = genesis.nodes.some((node) => node.id === id)
  const nowMs = environment.wallMs()
  const key = decodeLeniently(await readFile(inFolder('certificate.key.pem')))
  const problem =
    genesisProblem(genesis, self, request) ??
    identityProblem({ ca, certificate, key }, { nowMs, name: `${id}.node` })
  if (problem !== null) {
    throw badInput(
      `${source} does not fit the keys in ${folder}: ${problem}.`,
      `Nothing was changed. Ask the sender whether they used the request with the fingerprint ${nodeCode(self)}.`,
    )
  }

  const hasData = await exists(inFolder('data'))
  if (enrolment.restored && !hasData) {
    throw badInput(
      `${id} is a node of a restore, and its data is not in ${folder} yet.`,
      `After \`countersign restore finish\`, copy nodes/${id}/data of that cluster folder here.`,
    )
  }
  await replaceFile(inFolder('genesis.json'), enrolment.genesis)
  await replaceFile(inFolder('ca.pem'), ca)
  await replaceFile(inFolder('certificate.pem'), certificate)
  const services = {
    analyser: await readKeyFile(inFolder('analyser.key.pem')),
    detector: await readKeyFile(inFolder('detector.key.pem')),
  }
  const hasServices = Object.values(services).every((signer) =>
    genesis.keys.some(({ keyId }) => keyId === signer.keyId),
  )
  const requests = hasServices ? [] : await serviceRequests({ id, clusterId, nowMs }, services)
  for (const [name, text] of requests) await replaceFile(inFolder(name), text)
  if (!hasData) {
    const { incarnation } = self
    await initialiseDataDirectory({
      directory: inFolder('data'),
      clusterId,
      nodeId: id,
      incarnation,
    })
  }
  // Write node.json last: once it exists the node can run, and the folder never gets fresh data again.
  const configuration = inFolder('node.json')
  await replaceFile(
    configuration,
    jsonText(
      isFounder
        ? nodeFile(request.place, request.listen)
        : joiningNodeFile(
            { ...request, members, ...(enrolment.restored && { dataLater: true }) },
            self,
          ),
    ),
  )

  return {
    genesis,
    clusterId,
    configuration,
    isFounder,
    serviceFiles: requests.map(([name]) => name),
  }
}

/** Reads the request of a node that is not enrolled yet. Enrolling twice could give it empty data and a second vote. */
async function waitingRequest(folder: string, id: string): Promise<NodeRequest> {
  const file = path.join(folder, `${id}${nodeRequestSuffix}`)
  if (!(await exists(file))) {
    throw badInput(
      `The keys of ${id} are not in ${folder}.`,
      'Run this where you ran `countersign key new --node`, or name the folder of the node with --place.',
    )
  }
  if (await exists(path.join(folder, 'node.json'))) {
    const next =
      'Start it with `countersign node`. If it has lost its data, use `countersign node replace`.'
    throw failure('ALREADY_INITIALISED', `${id} is already enrolled in ${folder}.`, next, {
      directory: folder,
    })
  }
  return readNodeRequest(file)
}

/** Returns a problem if genesis lists other keys or another address for this node, or another key for its detector. */
function genesisProblem(genesis: Genesis, self: GenesisNode, { keys }: NodeRequest): string | null {
  const listed = genesis.nodes.find(({ id }) => id === self.id)
  const fields = ['nodeKey', 'logKey', 'cosignerKey', 'incarnation', 'address'] as const
  const other = fields.find((field) => listed !== undefined && listed[field] !== self[field])
  if (other !== undefined) return `genesis has another ${other} for ${self.id}`
  const detector = detectorOf(self.id)
  const hasOtherKey = genesis.keys.some(
    ({ person, keyId }) => person === detector && keyId !== keys.detector.keyId,
  )
  return hasOtherKey ? `genesis has another key for ${detector}` : null
}
