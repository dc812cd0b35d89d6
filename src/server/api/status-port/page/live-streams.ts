/** All listeners of a stream get the same events, so callers who may not read values have a stream of their own. */
import type { FastifyRequest } from 'fastify'
import type { ConfigCallers } from '../../../node/config/index.js'
import type { AccessReads } from '../../access/index.js'
import { isAdmitted } from '../../http/index.js'
import { Live, LiveUpdates, type LiveUpdatesParts } from './live.js'
import { hidingValues } from './page-reader.js'

export interface LiveStreams extends Pick<Live, 'changed' | 'close'> {
  /** Throws BUSY if both streams together have reached the limit of listeners. */
  streamFor(request: FastifyRequest): Live
}

export function liveStreams(
  parts: LiveUpdatesParts & { readonly node: AccessReads },
  config: ConfigCallers,
): LiveStreams {
  const streamOf = (node: AccessReads): Live =>
    new Live({ look: new LiveUpdates({ ...parts, node }).look })
  const both = [streamOf(parts.node), streamOf(hidingValues(parts.node))] as const
  return {
    streamFor(request) {
      const [own, other] = isAdmitted(request, config) ? both : [both[1], both[0]]
      own.refuseWhenFull(other.listeners)
      return own
    },
    changed(changeIds) {
      for (const stream of both) stream.changed(changeIds)
    },
    close() {
      for (const stream of both) stream.close()
    },
  }
}
