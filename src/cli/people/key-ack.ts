import type { Command } from 'commander'
import { shortId } from '../../base/short-id.js'
import { composeAck, signAsync, type CountersignClient } from '../../client/api/index.js'
import type { OpenSession } from '../command-module.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import { signatoryLines } from '../present/review.js'
import { usage } from '../../base/failures.js'
import type { Session } from '../session.js'
import { timeText } from '../../base/time-text.js'

export function define(command: Command, open: OpenSession): void {
  command
    .option(
      '--node <file>',
      "on a node's machine: check this enrolment, and complete the node's folder",
    )
    .option('--place <folder>', 'with --node: the folder of the node (default: ./<id>)')
    .addHelpText(
      'after',
      '\nA new key cannot sign anything else until its owner has run this command.',
    )
    .action(async ({ node, place }: { readonly node?: string; readonly place?: string }) => {
      const session = open()
      if (node !== undefined) {
        // Imported lazily, because only `--node` needs the storage code.
        const { acceptEnrolment } = await import('../nodes/accept-enrolment.js')
        await acceptEnrolment(session, node, place)
        return
      }
      if (place !== undefined) throw usage('--place needs --node.')
      const { signer } = await session.signer()
      const author = await session.author()
      // Read anonymously, because the key cannot authenticate a reader until it is acknowledged.
      const client = await session.client({ proven: false, anonymous: true })
      const notAfter = await client.notAfter()
      session.output.note(signatoryLines({ ...author, notAfter }, (await session.cluster()).name))
      const message = await signAsync(composeAck({ ...author, notAfter }), signer)
      const result = await client.acknowledge(message)
      const abilities = session.output.json ? [] : await abilityLines(session, client, signer.keyId)
      session.output.result(
        {
          person: author.person,
          keyId: signer.keyId,
          index: result.index,
          repeated: result.repeated,
        },
        () => [`key ${shortId(signer.keyId)} of ${author.person} is acknowledged`, ...abilities],
      )
    })
}

/** Says what the key can do, and from when. Errors are ignored, because the acknowledgement has succeeded. */
async function abilityLines(
  session: Session,
  client: CountersignClient,
  keyId: string,
): Promise<string[]> {
  const { genesis } = await session.cluster()
  const found = await readGovernance(client, genesis).catch(() => undefined)
  const uses = found?.keys.find((key) => key.keyId === keyId)?.uses
  const standing = found?.standings.get(keyId)
  if (uses === undefined || standing === undefined) return []
  if (!uses.includes('approve')) return [`You can ${uses.join(' and ')} now.`]
  const { state, countsFrom } = standing
  const propose = uses.includes('propose') ? 'propose now, and ' : ''
  if (countsFrom === undefined && state === 'active') return [`You can ${uses.join(' and ')} now.`]
  const time = countsFrom === undefined ? 'the cool-off' : timeText(countsFrom)
  return [`You can ${propose}approve changes proposed after ${time}.`]
}
