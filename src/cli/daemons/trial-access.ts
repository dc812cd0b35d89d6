/** The key and the connection with which a service tries changes, and the keys that a trial must not see. */
import { definedFields } from '../../base/defined-fields.js'
import { exists } from '../../base/durable-files.js'
import type { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import type { Author } from '../../client/changes/index.js'
import { signerFor } from '../../client/changes/drill.js'
import { Upstreams } from '../../client/api/follow/index.js'
import type { ConnectOptions, CountersignClient } from '../../client/api/index.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import { trialKeyFileOf } from '../joined-services.js'
import { readSigner } from '../local-files.js'
import type { Session } from '../session.js'
import { stateFolderOf } from '../state-folder.js'
import { findKeyPlaces } from './key-places.js'

export function noKeyFailure(service: string): CountersignError {
  return badInput(
    `This folder has no trial key of ${service}.`,
    `Ask a member for the line of \`countersign invite ${service} --uses check\`, and run it here.`,
  )
}

export async function openTrialKey(
  session: Session,
  person: string,
): Promise<{ readonly author: Author; readonly signer: AsyncSigner }> {
  const cluster = await session.cluster()
  const file = trialKeyFileOf(session.directory, person)
  if (!(await exists(file))) throw noKeyFailure(person)
  const signer = signerFor(cluster, await readSigner(session.environment, { file, person }))
  return { signer, author: { clusterId: cluster.clusterId, person, keyId: signer.keyId } }
}

/** `--address` may name an edge, which knows no open changes. So the nodes of the cluster folder come first. */
export async function connectToNodes(
  session: Session,
  { nodeFile, readAs }: Pick<ConnectOptions, 'readAs'> & { readonly nodeFile: string | undefined },
): Promise<CountersignClient> {
  const { address, audience } = session.options
  const { place, trust } = await session.upstreams(nodeFile)
  const { folder, files } = await session.clusterSource()
  const known = new Upstreams({ folder, files, ca: folder.caNow }).place.addresses
  return session.environment.connect({
    ca: folder.caNow,
    deadlineMs: session.timeoutMs(),
    trust: trust ?? { genesis: folder.genesisBytes, restores: folder.restores },
    ...(address === undefined ? place : { addresses: [...new Set([...known, ...address])] }),
    ...(readAs && { readAs: { ...readAs, ...definedFields({ audience }) } }),
  })
}

/** The whole cluster folder is hidden, unless the program's own folders lie in it. */
export async function findHiddenPlaces(
  session: Session,
  ownFolders: readonly string[],
): Promise<readonly string[]> {
  const { options, directory } = session
  const hasProgram = ownFolders.some((folder) => `${folder}/`.startsWith(`${directory}/`))
  const whole = hasProgram ? undefined : directory
  return findKeyPlaces(session, whole, await stateFolderOf(session), options.key)
}
