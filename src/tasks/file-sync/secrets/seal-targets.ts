/** Finds the services that get an import's secrets. No single node may choose them, so a majority is asked. */
import { readSealedFor } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { withAdvice } from '../../../base/failures.js'
import {
  readByMajority,
  verifiedDiff,
  readRecipients,
  type ClusterAccess,
  type Warn,
  type Recipients,
} from '../../../client/changes/index.js'
import { verifiedDocuments } from '../../../client/api/in-browser.js'
import type { CountersignClient } from '../../../client/api/index.js'
import type { ImportRequest } from '../plan/plan-import.js'

export function sealTargetsOf(
  access: ClusterAccess,
  warn: Warn,
  below: string,
  named?: readonly string[],
): Pick<ImportRequest, 'sealFor' | 'sealedFor'> {
  let read: Promise<Recipients> | undefined
  const readOnce = (): Promise<Recipients> => (read ??= readRecipients(access, warn))
  const get: CountersignClient['get'] = async (path) => {
    const { entries } = await readByMajority(access, async (node, how) => [
      (await node.get(path, { ...how, reader: 'tree' })).value,
    ])
    const [value] = entries
    if (value === undefined) throw new CountersignError('STALE_BASE', `${path} has just changed.`)
    return { value, revision: value.modRevision }
  }
  const verified = verifiedDocuments({ get }, (claimed) => verifiedDiff(access, claimed))
  return {
    async sealFor(path = below) {
      const recipients = await readOnce()
      if (named !== undefined) return recipients.named(named)
      // The prefix decides whether an import seals at all. A path beneath it may have more readers.
      return (await recipients.at(below)).length === 0 ? [] : recipients.at(path)
    },
    async sealedFor(path) {
      try {
        const { content } = (await verified.get(path)).value
        const services = content.kind === 'sealed' ? readSealedFor(content) : null
        if (services === null) return []
        const had = services.map(({ service }) => service)
        return await (await readOnce()).at(path, { had, only: named })
      } catch (thrown) {
        const next = `To name the services yourself, add --secret ${path} --seal-secrets SERVICE.`
        throw withAdvice(CountersignError.from(thrown), next)
      }
    },
  }
}
