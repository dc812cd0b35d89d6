import type { Command } from 'commander'
import { decodeReadToken } from '../../core/approval/index.js'
import { composeReadTokenAsync } from '../../client/api/index.js'
import { envelopeFromJson, type Json } from '../../core/signing/index.js'
import type { OpenSession } from '../command-module.js'
import { fact, signatoryLines } from '../present/review.js'
import { escapeLine } from '../terminal-text.js'

export function define(command: Command, open: OpenSession): void {
  command.addHelpText('after', remarks).action(async () => {
    const session = open()
    const { person, signer } = await session.signer()
    const { clusterId, name } = await session.cluster()
    const { audience } = session.options
    const readAs = { clusterId, person, signer, ...(audience !== undefined && { audience }) }
    const token = await composeReadTokenAsync(readAs, session.environment.wallMs())
    // Print notes only at a terminal, because a script may capture both streams with the token.
    if (session.environment.stderr.isTerminal) session.output.note(claimLines(token, name))
    session.output.result({ person, token }, () => [token])
  })
}

/** The claims are read from the token's signed bytes. */
function claimLines(token: string, clusterName: string): string[] {
  const read = envelopeFromJson(JSON.parse(Buffer.from(token, 'base64url').toString()) as Json)
  const claim = read.kind === 'refused' ? read : decodeReadToken(read.envelope)
  if (claim.kind === 'refused') return []
  return [
    ...signatoryLines(claim.body, clusterName),
    ...fact('to read at', `servers with the audience ${escapeLine(claim.body.audience)}`),
  ]
}

const remarks = `
The token is valid for 5 minutes, and only for reading. It cannot be used to
propose or approve.`
