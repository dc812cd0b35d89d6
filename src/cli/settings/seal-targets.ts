/** Finds the services that get an import's secrets. No single node may choose them, so a majority is asked. */
import { readSealedFor } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { withAdvice } from '../../base/failures.js'
import { readByMajority, verifiedDiff } from '../../client/changes/index.js'
import type { ImportRequest } from '../../client/import/index.js'
import { verifiedDocuments } from '../../client/in-browser.js'
import type { CountersignClient, SealTarget } from '../../client/index.js'
import { findSealTargets } from '../sealing/read-service.js'
import type { Session } from '../session.js'

export function sealTargetsOf(
  session: Session,
  below: string,
  named: readonly string[] = [],
): Pick<ImportRequest, 'sealFor' | 'sealedFor'> {
  const found = new Map<string, Promise<readonly SealTarget[]>>()
  function findOnce(names: readonly string[]): Promise<readonly SealTarget[]> {
    const targets = found.get(names.join()) ?? findSealTargets(session, below, names)
    found.set(names.join(), targets)
    return targets
  }
  const get: CountersignClient['get'] = async (path) => {
    const { entries } = await readByMajority(session, async (node, how) => [
      (await node.get(path, { ...how, reader: 'tree' })).value,
    ])
    const [value] = entries
    if (value === undefined) throw new CountersignError('STALE_BASE', `${path} has just changed.`)
    return { value, revision: value.modRevision }
  }
  const verified = verifiedDocuments({ get }, (claimed) => verifiedDiff(session, claimed))
  return {
    sealFor: () => findOnce(named),
    async sealedFor(path) {
      try {
        const { content } = (await verified.get(path)).value
        const services = content.kind === 'sealed' ? readSealedFor(content.keyReference) : null
        return services === null ? [] : await findOnce(services.map(({ service }) => service))
      } catch (thrown) {
        const next = `To name the services yourself, add --secret ${path} --seal-secrets SERVICE.`
        throw withAdvice(CountersignError.from(thrown), next)
      }
    },
  }
}
