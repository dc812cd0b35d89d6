/** Attacks that use a restore or a restore drill to get around the approval rules. */
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import {
  encodeCanonical,
  sha256Hex,
  toBase64,
  type JsonObject,
} from '../../../../src/core/signing/index.js'
import { launch } from '../../../../src/tasks/provisioning/launcher/index.js'
import { loopbackHosts } from '../../harness/loopback.js'
import { countersignIn } from '../../harness/process-cluster.js'
import type { AttackRecord } from '../attack-record.js'
import type { Attack } from '../attack.js'
import { noticeOf } from '../notices.js'
import type { Sandbox } from '../sandbox.js'
import { WatchedEdge } from '../watched-edge.js'

const verifier = 'countersign audit verify'
const lootPath = '/prod/payee'

export const forgedRestore: Attack = {
  name: 'forged-restore',
  what: 'two revoked keys of founders restore an old backup, and approve there',
  showsLimit: true,
  run: async (record, target) => {
    const sandbox = await target.newSandbox()
    const other = await OtherCluster.fromBackupOf(sandbox)
    const { actors } = sandbox
    await actors.activate(await actors.revocationOf('dave', 'mallory'))
    const edge = await other.startEdge()
    await other.prepare()

    record.action('prepares the restore, and puts the root of another state into the document')
    const doctored = await other.documentWith({ post: sha256Hex() })
    const signing = ['restore', 'sign', doctored, '--as', 'bob', '--backup', other.backup]
    const refused = noticeOf(await countersignIn(other.directory, ...signing))
    record.noticed('countersign restore sign', 'CONTENT_MISMATCH', refused)

    record.action('signs the restore with the revoked keys, and approves a payee with them')
    const { receipt, name } = await other.run(['dave', 'mallory'], () => refusedBy(record, edge))
    record.noticed(verifier, 'PROOF_UNDECIDED', await sandbox.verify(receipt))

    record.action("talks the verifier's operator into naming this restore")
    const isValid = (await sandbox.verify(receipt, '--restore', name)) === undefined
    record.limit(isValid, 'a verifier believes the restore that its operator names')
  },
}

export const drillAsProduction: Attack = {
  name: 'drill-as-production',
  what: 'what is approved in a restore drill is shown to production',
  run: async (record, target) => {
    const sandbox = await target.newSandbox()
    const other = await OtherCluster.fromBackupOf(sandbox)
    const edge = await other.startEdge()
    await other.prepare('--drill')
    record.action('lets bob and carol practise in a drill, whose node is an upstream of an edge')
    const { receipt } = await other.run(['bob', 'carol'], () => refusedBy(record, edge))
    record.noticed(verifier, 'PROOF_UNDECIDED', await sandbox.verify(receipt))
  },
}

async function refusedBy(record: AttackRecord, edge: WatchedEdge): Promise<void> {
  record.noticed('the edge', 'refused', await edge.refusal())
  record.withstood(!(await edge.serves(lootPath)), 'the edge does not serve the payee')
}

/** A cluster restored from a backup of the sandbox, in a folder of its own. */
class OtherCluster {
  readonly directory: string
  readonly backup: string
  readonly #sandbox: Sandbox
  readonly #host = loopbackHosts(1).join()

  private constructor(sandbox: Sandbox) {
    this.#sandbox = sandbox
    this.directory = sandbox.file('other')
    this.backup = sandbox.file('backup')
  }

  static async fromBackupOf(sandbox: Sandbox): Promise<OtherCluster> {
    const other = new OtherCluster(sandbox)
    await sandbox.receiptOf(await sandbox.actors.activate({ '/prod/currency': 'EUR' }))
    await sandbox.auditor.mustRun('backup', other.backup)
    await mkdir(other.directory)
    for (const name of ['cluster.json', 'genesis.json', 'ca.pem', 'ca.key.pem', 'people']) {
      const from = path.join(sandbox.harness.directory, name)
      await cp(from, path.join(other.directory, name), { recursive: true })
    }
    return other
  }

  /**
   * Starts a production edge and lets it catch up. Its second upstream is the future address of the restored cluster.
   */
  async startEdge(): Promise<WatchedEdge> {
    const sandbox = this.#sandbox
    const upstreams = [...sandbox.harness.client.addresses, `${this.#host}:7200`]
    await sandbox.actors.activate({ '/prod/open': true })
    const edge = await WatchedEdge.start(sandbox, upstreams)
    await sandbox.harness.until('the edge to catch up', () => edge.serves('/prod/open'), Boolean)
    return edge
  }

  /** Prepares the restore. Production stops first, so that its edge looks for another upstream. */
  async prepare(...options: readonly string[]): Promise<void> {
    await this.#sandbox.harness.cluster.stop()
    const what = ['--backup', this.backup, '--node', `node-2=${this.#host}`, '--reason', 'Fire']
    await this.#mustRun('restore', 'prepare', ...what, ...options)
  }

  /** Writes a copy of the prepared restore document with these fields replaced, and returns its path. */
  async documentWith(fields: JsonObject): Promise<string> {
    const text = await readFile(path.join(this.directory, 'restore.json'), 'utf8')
    const document = JSON.parse(text) as { readonly payload: string }
    const body = JSON.parse(Buffer.from(document.payload, 'base64').toString()) as JsonObject
    const payload = toBase64(encodeCanonical({ ...body, ...fields }))
    const file = this.#sandbox.file('doctored.json')
    await writeFile(file, JSON.stringify({ ...document, payload }))
    return file
  }

  /**
   * Has `people` sign the restore and then approve a payee in the restored cluster. `meanwhile` is called before that
   * cluster stops.
   */
  async run(people: readonly string[], meanwhile: () => Promise<void>) {
    for (const person of people) await this.#mustRun('restore', 'sign', '--as', person)
    const { name } = await this.#mustRun('restore', 'finish', '--backup', this.backup)
    const cluster = await launch({ directory: this.directory })
    try {
      const set = ['--set', `${lootPath}=XX00`, '--title', 'Tidy up']
      const changeId = String((await this.#mustRun('propose', '--as', 'alice', ...set))['changeId'])
      for (const person of people) await this.#mustRun('approve', changeId, '--as', person)
      const receipt = this.#sandbox.file('other.receipt.json')
      await this.#mustRun('receipt', changeId, '--out', receipt)
      await meanwhile()
      return { receipt, name: String(name) }
    } finally {
      await cluster.stop()
    }
  }

  async #mustRun(...words: readonly string[]) {
    const outcome = await countersignIn(this.directory, ...words)
    if (!outcome.ok) throw new Error(`countersign ${words.join(' ')}: ${outcome.error.message}`)
    return outcome.result
  }
}
