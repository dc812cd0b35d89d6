/** The key folder of a renamed service. A key's owner never changes, so the new name gets new keys to sign with. */
import path from 'node:path'
import type { Id, KeyUse, PersonKey } from '../../core/approval/index.js'
import { exists } from '../../base/durable-files.js'
import { badInput } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'
import { generateIdentity, readClusterDirectory } from '../../client/api/index.js'
import { recipientsIn } from '../../client/changes/index.js'
import { readTextFile } from '../../domain/formats/index.js'
import { keyDocument, makeKeyRequest, writePublicFiles } from '../../tasks/provisioning/index.js'
import { generateSigner, writeKeyFile } from '../../core/signing/key-file.js'
import type { WantedKeys, NewKeys } from '../../tasks/service-lifecycle/index.js'
import { makeSecretFolder } from '../../base/out-of-git.js'
import {
  identityFileOf,
  keyFileOf,
  scopeFileOf,
  trialKeyFileOf,
  writeScope,
} from '../joined-services.js'
import { readSigner } from '../local-files.js'
import type { Session } from '../session.js'

/** The folder is apart from the old one, where a second service would make `exec` ask which is meant. */
export const keyFolderOf = (session: Session, id: Id): string => session.resolve(`${id}-keys`)

/** A second run finds the keys of the first. A dry run keeps its new keys nowhere. */
export async function findOrMakeKeyFolder(session: Session, wanted: WantedKeys): Promise<NewKeys> {
  const { id, prefixes, prefix } = wanted
  const folder = keyFolderOf(session, id)
  const cluster = await session.cluster()
  if (
    (await exists(folder)) &&
    (await readClusterDirectory(folder).catch(() => undefined))?.clusterId !== cluster.clusterId
  ) {
    throw badInput(
      `${folder} exists, and is no key folder of this cluster.`,
      'Move it away, or run this in another folder.',
    )
  }
  if (!session.isDryRun) {
    await makeSecretFolder(folder)
    await writePublicFiles(
      folder,
      { ...cluster, genesis: new TextDecoder().decode(cluster.genesisBytes) },
      cluster,
    )
    await writeScope(scopeFileOf(folder, id), cluster, {
      prefixes,
      prefix,
      former: [],
      revision: 0,
    })
  }
  const keys = [
    await findOrMakeKey(session, id, keyFileOf(folder, id), 'report'),
    await findOrMakeKey(session, id, trialKeyFileOf(folder, id), 'check'),
  ]
  return { keys, recipient: await findOrMakeIdentity(session, identityFileOf(folder, id), wanted) }
}

async function findOrMakeKey(
  session: Session,
  person: Id,
  file: string,
  use: KeyUse,
): Promise<PersonKey> {
  const { environment, isDryRun } = session
  const made = (await exists(file)) ? undefined : generateSigner()
  if (!isDryRun) {
    await makeSecretFolder(path.dirname(file))
    if (made !== undefined) await writeKeyFile(file, made)
  }
  const signer = made ?? (await readSigner(environment, { person, file }))
  const holder = {
    clusterId: (await session.cluster()).clusterId,
    person,
    nowMs: environment.wallMs(),
  }
  return keyDocument(await makeKeyRequest(holder, signer, [use]))
}

async function findOrMakeIdentity(
  { isDryRun }: Session,
  file: string,
  { identity, recipient }: WantedKeys,
): Promise<string> {
  if (!isDryRun) await makeSecretFolder(path.dirname(file))
  // The private key stays on the service's machines, where its operator copies it into this folder.
  if (identity === undefined && recipient !== undefined) return recipient
  const earlier = (await exists(file)) ? await readTextFile(file) : ''
  const added = identity ?? (earlier === '' ? (await generateIdentity()).secret : '')
  const text = earlier.includes(added) ? earlier : `${earlier}${added}\n`
  if (!isDryRun) await replaceFile(file, text, 0o600)
  const own = await recipientsIn(text)
  return own.find((one) => one === recipient) ?? own[0] ?? ''
}
