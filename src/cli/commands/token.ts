import type { Command } from 'commander'
import { composeReadTokenAsync } from '../../client/index.js'
import type { OpenSession } from '../command-module.js'

export function define(command: Command, open: OpenSession): void {
  command.addHelpText('after', remarks).action(async () => {
    const session = open()
    const { person, signer } = await session.signer()
    const { clusterId } = await session.cluster()
    const { audience } = session.options
    const readAs = { clusterId, person, signer, ...(audience !== undefined && { audience }) }
    const token = await composeReadTokenAsync(readAs, session.environment.wallMs())
    session.output.result({ person, token }, () => [token])
  })
}

const remarks = `
The token is valid for 5 minutes, and only for reading. It cannot be used to
propose or approve.`
