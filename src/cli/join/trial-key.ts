/** The key with which a service signs the results of its trials (docs/reference/keys.md#the-keys-of-a-service). */
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { documentIn, documentsIn, type PersonKey } from '../../core/approval/index.js'
import { makeSecretFolder } from '../../base/out-of-git.js'
import { exists } from '../../base/durable-files.js'
import type { ClusterDirectory, CountersignClient } from '../../client/api/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import { shortCode, type Signer } from '../../core/signing/index.js'
import { generateSigner, writeKeyFile } from '../../core/signing/key-file.js'
import { trialKeyFileOf } from '../joined-services.js'
import { readSigner } from '../local-files.js'
import type { Session } from '../session.js'
import { connectTo } from './cluster-files.js'
import { entryAt, unlessPrivate } from './wait.js'

export class TrialKeyFile {
  readonly #session: Session
  readonly #cluster: ClusterDirectory
  readonly #person: string
  readonly path: string

  constructor(session: Session, cluster: ClusterDirectory, person: string) {
    this.#session = session
    this.#cluster = cluster
    this.#person = person
    this.path = trialKeyFileOf(cluster.directory, person)
  }

  async read(): Promise<Signer | undefined> {
    if (!(await exists(this.path))) return undefined
    return readSigner(this.#session.environment, { person: this.#person, file: this.path })
  }

  /** Keeps the key of an earlier run, unless it is revoked. Trials run unattended, so the file has no passphrase. */
  async findOrMake(): Promise<Signer> {
    const found = await this.read()
    if (found !== undefined) {
      if (!(await this.#isRevoked(found))) return found
      await rm(this.path)
    }
    const signer = generateSigner()
    await makeSecretFolder(path.dirname(this.path))
    await writeKeyFile(this.path, signer)
    return signer
  }

  /** Returns the key to ask for beside a new key for reports, unless the folder's is registered. */
  async toRequest(client: CountersignClient): Promise<Signer | undefined> {
    const signer = await this.findOrMake()
    return (await entryAt(client, `/sys/keys/${signer.keyId}`)) === undefined ? signer : undefined
  }

  /** Returns the key if it waits for its acknowledgement. Warns if the change was approved without it. */
  async toAcknowledge(client: CountersignClient): Promise<Signer | undefined> {
    const signer = await this.read()
    const entry = signer && (await entryAt(client, `/sys/keys/${signer.keyId}`))
    if (statusOf(entry) === 'active') return entry?.key?.state === 'pending' ? signer : undefined
    const person = this.#person
    const others = documentsIn(
      'key',
      (await client.list('/sys/keys/').catch(unlessPrivate))?.value ?? [],
    )
      .filter(
        (key) => key.person === person && key.status === 'active' && key.uses.includes('check'),
      )
      .map(({ keyId }) => shortCode(keyId))
    const elsewhere =
      others.length === 0
        ? ''
        : ` Another one is registered: ${others.join(', ')}. If that is not yours, tell the approvers now.`
    this.#session.output.warn(
      `this folder has no approved trial key, so ${person} cannot try changes here. Ask for \`countersign invite ${person} --uses check\`.${elsewhere}`,
    )
    return undefined
  }

  /** The answer is verified, because one node must not be able to have a good key deleted. */
  async #isRevoked({ keyId }: Signer): Promise<boolean> {
    const client = await connectTo(this.#session, this.#cluster, { proven: true })
    try {
      return (
        statusOf(await entryAt(client, `/sys/keys/${keyId}`).catch(unlessPrivate)) === 'revoked'
      )
    } finally {
      client.close()
    }
  }
}

function statusOf(entry: EntryView | undefined): PersonKey['status'] | undefined {
  return documentIn('key', entry)?.status
}
