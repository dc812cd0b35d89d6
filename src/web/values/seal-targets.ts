/** Finds the services that get a secret. Their keys are verified, because a node that could make one up would get it. */
import { readSealedFor } from '../../core/approval/index.js'
import { ignoring } from '../../base/failures.js'
import {
  chooseRecipients,
  verifiedDocuments,
  verifyRecipients,
} from '../../client/api/in-browser.js'
import type { SealTarget } from '../../client/api/index.js'
import { readServiceRecords } from '../../client/changes/index.js'
import type { ImportRequest } from '../../tasks/file-sync/index.js'
import { verifyDiff } from '../changes/old-values.js'
import { nodeClient } from '../node-client.js'
import { once } from './once.js'

/** Each document is verified once, however many secrets the file under `below` has. */
export async function readSealTargets(
  clusterId: string,
  below: string,
): Promise<Pick<ImportRequest, 'sealFor' | 'sealedFor'>> {
  const records = await readServiceRecords(nodeClient)
  const verified = verifiedDocuments(nodeClient, (claimed) => verifyDiff(claimed, clusterId))
  const get = once(verified.get)
  const at = (path: string, had?: readonly string[]): Promise<readonly SealTarget[]> =>
    verifyRecipients({ get }, chooseRecipients(records, path, had))
  return {
    async sealFor(path = below) {
      // A service without a key must not keep the plain values out.
      const readers = (await at(below).catch(ignoring('INPUT_INVALID'))) ?? []
      return readers.length === 0 ? [] : at(path)
    },
    async sealedFor(path) {
      const { content } = (await get(path)).value
      const services = content.kind === 'sealed' ? readSealedFor(content) : null
      return services === null
        ? []
        : at(
            path,
            services.map(({ service }) => service),
          )
    },
  }
}
