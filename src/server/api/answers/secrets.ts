import {
  findCopies,
  findKeyFolders,
  whoHasSeen,
  type Exposures,
  type FoundCopies,
} from '../../../domain/secrets/index.js'
import type { ConfigReads, NodePort } from '../../node/ports/index.js'
import { readFewAtOnce } from '../reading/index.js'
import type { Asked, AtRevision } from './asked.js'

/** `Secrets.ListExposures` and `GET /secrets/exposures`. */
export async function answerExposures(
  node: Pick<NodePort, 'read'>,
  how: Asked,
  { prefix, withKeyFolders }: { readonly prefix: string; readonly withKeyFolders: boolean },
): Promise<AtRevision<Exposures>> {
  const { value, revision } = await readFewAtOnce(node, how, function* (now: () => ConfigReads) {
    const exposures = yield* whoHasSeen(now, prefix)
    return { exposures, keyFolders: withKeyFolders ? yield* findKeyFolders(now) : [] }
  })
  return { ...value, revision }
}

/** `Secrets.FindCopies` and `GET /secrets/copies`. */
export async function answerCopies(
  node: Pick<NodePort, 'read'>,
  how: Asked,
  { changeId, before }: { readonly changeId: string; readonly before?: number | undefined },
): Promise<AtRevision<FoundCopies>> {
  const { value, revision } = await readFewAtOnce(node, how, (now: () => ConfigReads) =>
    findCopies(now, changeId, before),
  )
  return { ...value, revision }
}
