/** The options of `openConfig` that make a service a reporting replica, and the key that they name. */
import path from 'node:path'
import {
  computeClusterId,
  decodeGenesis,
  isId,
  limits,
  type Reader,
} from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { jsonBytes } from '../../base/text.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import type { ReadAs, TrustOptions } from '../api/index.js'
import { revertAfterMsMin, timerMsMax } from '../replica/index.js'

export interface ReportOptions {
  /** The file of the key that signs the reports. It also signs the service's read token. Default: that of the joined service, if the cluster was created private. */
  readonly keyFile?: string
  /** The text of such a file, or a signer. */
  readonly key?: string | AsyncSigner
  readonly passphrase?: string
  /** The key's owner. Default: the one in `genesis.json`, else `shop` for a file `shop.key.pem`, else `service`. */
  readonly person?: string
  /** The time between heartbeats. Default 2 000 ms. */
  readonly everyMs?: number
  /** Needed with a key if there is no `genesis.json`. */
  readonly clusterId?: string
  /** The audience of read tokens that the servers are configured with. Default: `countersign`. */
  readonly audience?: string
}

export type ReportKey = Pick<ReadAs<AsyncSigner>, 'clusterId' | 'person' | 'signer' | 'audience'>

interface ReplicaOptions {
  readonly service?: string
  readonly reader?: Reader
  readonly report?: boolean | ReportOptions
  readonly revertAfterMs?: number
}

/** Throws INPUT_INVALID. */
export function checkReplicaOptions({
  reader,
  report = false,
  revertAfterMs,
}: ReplicaOptions): void {
  checkRange('revertAfterMs', revertAfterMs, revertAfterMsMin, timerMsMax)
  if (report === false) return
  if (reader === undefined) {
    throw badInput("`report` needs the name of the replica. Add `reader: { unit: 'payments-7' }`.")
  }
  if (report === true) return
  checkRange('report.everyMs', report.everyMs, limits.reportEveryMsMin, limits.reportEveryMsMax)
  if (report.key !== undefined && report.keyFile !== undefined) {
    throw badInput('`report` takes `keyFile` or `key`, not both.')
  }
}

function checkRange(name: string, ms: number | undefined, min: number, max: number): void {
  if (ms === undefined || (Number.isInteger(ms) && ms >= min && ms <= max)) return
  throw badInput(`\`${name}\` must be a whole number from ${min} to ${max}.`)
}

/** Asks no node, so that a service can start while the cluster is down. Throws KEY_FILE or INPUT_INVALID. */
export async function reportKeyOf(
  { report: given, service }: ReplicaOptions,
  trust: TrustOptions | undefined,
  usualKeyFile?: string,
): Promise<ReportKey | undefined> {
  const own = typeof given === 'object' ? given : {}
  const isUsual = usualKeyFile !== undefined && (own.key ?? own.keyFile) === undefined
  const report = isUsual ? { ...own, keyFile: usualKeyFile } : own
  const signer = await signerOf(report)
  if (signer === undefined) return undefined
  const genesis = trust?.genesis === undefined ? null : jsonBytes(Buffer.from(trust.genesis))
  const { clusterId = genesis && computeClusterId(genesis), audience, keyFile = '' } = report
  if (clusterId === null) {
    throw badInput("A key needs the cluster's id. Add `trust.genesis` or `report.clusterId`.")
  }
  const [named = ''] = path.basename(keyFile).split('.')
  const person =
    report.person ?? ownerIn(genesis, signer) ?? (keyFile.endsWith('.key.pem') ? named : service)
  if (person === undefined || !isId(person)) {
    throw badInput('`report.person` must be the id of the person or service that owns the key.')
  }
  return { clusterId, person, signer, ...(audience !== undefined && { audience }) }
}

async function signerOf({
  key,
  keyFile,
  passphrase,
}: ReportOptions): Promise<AsyncSigner | undefined> {
  if (typeof key === 'object') return key
  const { readKeyFile, signerIn } = await import('../../core/signing/key-file.js')
  const opening = passphrase === undefined ? {} : { passphrase }
  if (key !== undefined) return signerIn('in `report.key`', key, opening)
  return keyFile === undefined ? undefined : readKeyFile(keyFile, opening)
}

function ownerIn(genesis: Uint8Array | null, { keyId }: AsyncSigner): string | undefined {
  const decoded = genesis && decodeGenesis(genesis)
  if (decoded === null || decoded.kind === 'refused') return undefined
  return decoded.genesis.keys.find((key) => key.keyId === keyId)?.person
}
