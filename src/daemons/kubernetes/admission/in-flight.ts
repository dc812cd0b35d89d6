/** Limits the connections and the bytes of unfinished requests that callers can make the webhook hold. */
import type { IncomingMessage, Server, ServerOptions } from 'node:http'
import type { Socket } from 'node:net'
import { CountersignError } from '../../../base/errors.js'
import { FairShare, type ShareClaim } from './fair-share.js'
import { admissionLimits } from './limits.js'

const { reviewBytesMax, reviewPiecesMax, requestTimeoutMs } = admissionLimits

/** By default, Node looks for overdue requests only every 30 s, and allows 60 s for the headers. */
export const deadlines: ServerOptions = {
  headersTimeout: requestTimeoutMs,
  connectionsCheckingInterval: 1000,
}

/** Above `max` connections, closes the longest-idle connection of the address that has the most. */
export function limitConnections(server: Server, max: number): void {
  const share = new FairShare(max)
  // A TLS request has a different socket object than its TCP connection, so they are matched by their endpoints.
  const claims = new Map<string, ShareClaim>()
  const endsOf = ({ remoteAddress, remotePort, localAddress }: Socket): string =>
    [remoteAddress, remotePort, localAddress].join(' ')
  server.on('connection', (socket: Socket) => {
    const ends = endsOf(socket)
    const claim: ShareClaim = {
      address: socket.remoteAddress ?? '',
      evicted: () => socket.destroy(),
    }
    claims.set(ends, claim)
    socket.once('close', () => {
      share.release(claim)
      if (claims.get(ends) === claim) claims.delete(ends)
    })
    share.add(claim, 1)
  })
  server.on('request', ({ socket }: IncomingMessage) => {
    const claim = claims.get(endsOf(socket))
    if (claim !== undefined) share.renew(claim)
  })
}

/** The memory that a Buffer uses in addition to its bytes, rounded up. */
const pieceOverheadBytes = 512

/**
 * Only bytes that have arrived count towards `share`, so announcing a large body reserves nothing. Rejects with
 * TOO_LARGE, BUSY or INPUT_INVALID.
 */
export function readBody(request: IncomingMessage, share: FairShare): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const pieces: Buffer[] = []
    let bytes = 0
    const claim: ShareClaim = {
      address: request.socket.remoteAddress ?? '',
      evicted() {
        fail(new CountersignError('BUSY', 'Too many large reviews are arriving at once.'))
      },
    }

    function onData(piece: Buffer): void {
      pieces.push(piece)
      bytes += piece.length
      if (bytes > reviewBytesMax) fail(tooLarge(`is larger than ${reviewBytesMax} bytes`))
      else if (pieces.length > reviewPiecesMax) fail(tooLarge('arrives in too many pieces'))
      else share.add(claim, piece.length + pieceOverheadBytes)
    }
    function onEnd(): void {
      resolve(Buffer.concat(pieces, bytes))
      forget()
    }
    function onClose(): void {
      fail(new CountersignError('INPUT_INVALID', 'The request ended before its body was complete.'))
    }
    function fail(error: CountersignError): void {
      forget()
      reject(error)
    }
    function forget(): void {
      request.off('data', onData).off('end', onEnd).off('close', onClose)
      pieces.length = 0
      share.release(claim)
    }

    if (Number(request.headers['content-length']) > reviewBytesMax) {
      reject(tooLarge(`is larger than ${reviewBytesMax} bytes`))
    } else {
      request.on('data', onData).on('end', onEnd).on('close', onClose)
    }
  })
}

function tooLarge(how: string): CountersignError {
  return new CountersignError('TOO_LARGE', `The review ${how}.`)
}
