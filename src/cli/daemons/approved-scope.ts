/** Asks the cluster for the scope of a service that is starting. A cluster that is down must not delay that start. */
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { documentIn, serviceRecordOf } from '../../core/approval/index.js'
import { openClient } from '../../client/api/client.js'
import { Upstreams } from '../../client/api/follow/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { ApprovedScope } from '../joined-services.js'
import type { Session } from '../session.js'

interface Question {
  readonly id: string
  readonly known: ApprovedScope
  /** Files that may hold the nodes which the service has learned. */
  readonly nodeFiles: readonly string[]
}

/** The part of `--timeout` that the question may take. The rest is for the values. */
const timeoutShare = 1 / 3
const askNextAfterMs = 250

/** Returns the verified scope, or undefined if no node or edge proves one that is at least as new as the known one. */
export async function readApprovedScope(
  session: Session,
  { id, known, nodeFiles }: Question,
): Promise<ApprovedScope | undefined> {
  const { folder, files, via } = await session.clusterSource()
  const { address: addresses } = session.options
  const { place } = new Upstreams({
    folder,
    ca: folder.caNow,
    addresses,
    via,
    isPinned: addresses !== undefined,
    files: [...nodeFiles, ...files],
  })
  const trust = { genesis: folder.genesisBytes, restores: folder.restores }
  const { client, plain } = openClient({
    ...place,
    trust,
    local: true,
    readAsIfPrivate: () => session.readAsService(id),
    deadlineMs: session.timeoutMs(),
  })
  const signal = AbortSignal.timeout(
    Math.min(Math.ceil(session.timeoutMs() * timeoutShare), 2 ** 31 - 1),
  )
  const path = `/sys/people/${id}`
  const ask = async (address: string): Promise<ApprovedScope | undefined> => {
    const from = { address, signal }
    const { value: people } = await plain.list(path, from)
    // Only a service with several prefixes has a choice among them.
    const isSharing = scopeIn(people).prefixes.length > 1
    const documents = isSharing ? (await plain.list(`/sys/services/${id}`, from)).value : []
    // What an earlier start has verified needs no second receipt.
    if (known.revision > 0 && isDeepStrictEqual(scopeIn([...people, ...documents]), known))
      return known
    const paths = documents.length === 0 ? [path] : [path, `/sys/services/${id}`]
    const scope = scopeIn(
      await Promise.all(paths.map(async (one) => (await client.get(one, from)).value)),
    )
    return scope.revision >= known.revision ? scope : undefined
  }
  return firstAnswer(place.addresses, ask).finally(() => {
    client.close()
  })
}

function scopeIn([person, document]: readonly EntryView[]): ApprovedScope {
  const { prefixes = [], defaultPrefixes = [] } =
    serviceRecordOf(documentIn('person', person), documentIn('service', document)) ?? {}
  const revision = Math.max(person?.modRevision ?? 0, document?.modRevision ?? 0)
  return { prefixes, defaultPrefixes, revision }
}

/** Asks each address once. The next one is asked as soon as the previous one has failed, or is slow. */
function firstAnswer<Answer>(
  [address, ...others]: readonly string[],
  ask: (address: string) => Promise<Answer | undefined>,
): Promise<Answer | undefined> {
  if (address === undefined) return Promise.resolve(undefined)
  const own = ask(address).catch(() => undefined)
  const next = Promise.race([own, delay(askNextAfterMs, undefined, { ref: false })]).then(
    (answer) => answer ?? firstAnswer(others, ask),
  )
  return Promise.race([own.then((answer) => answer ?? next), next.then((answer) => answer ?? own)])
}
