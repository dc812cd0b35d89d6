/** `countersign comment`: a signed remark, question or answer. It decides nothing. */
import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { shortId } from '../../base/short-id.js'
import { prepareComment } from '../../client/changes/index.js'
import { signAsync } from '../../client/api/index.js'
import { shortCode } from '../../core/signing/index.js'
import type { OpenSession } from '../command-module.js'
import { conversationLines } from '../present/conversation.js'
import { fact, signatoryLines, textLines } from '../present/review.js'
import { checkTexts } from '../sealing/check-texts.js'
import { notSecretTextOption } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { submittedJson } from './outcome.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'change id or a prefix of it')
    .argument('<text>', 'a question, an answer or a remark')
    .option('--path <path>', 'the path of the change that the comment is about')
    .option(...notSecretTextOption)
    .addHelpText('after', remarks)
    .action(async (change: string, text: string, { path }: { readonly path?: string }) => {
      const session = open()
      const { output } = session
      await checkTexts(session, { comment: text })
      const { signer } = await session.signer()
      const client = await session.client()
      const asked = { change, text, ...definedFields({ path }) }
      const { found, message } = await prepareComment(
        session,
        client,
        await session.author(),
        asked,
      )
      const { body, contentDigest } = found.opened
      const style = output.remarkStyle
      const earlier = conversationLines(found.change, style, 'brief')
      output.note(
        style.bold(escapeLine(body.title)),
        fact('change', `${body.changeId}, revision ${body.revision}`),
        fact('fingerprint', shortCode(contentDigest)),
        '',
        earlier.length === 0 ? [] : [...earlier, ''],
        signatoryLines(message.body, (await session.cluster()).name),
        path === undefined ? [] : fact('about', escapeLine(path)),
        textLines('comment', text),
        '',
      )
      await session.confirm(`Comment on "${escapeLine(body.title)}"?`)
      const result = await client.comment(await signAsync(message, signer))
      output.result(submittedJson(result, contentDigest), () => [
        `Commented on change ${shortId(body.changeId)}. A comment neither approves nor blocks it.`,
      ])
    })
}

const remarks = `
A comment is stored for ever, and everybody who may read the change sees it: leave out secrets.
One with a question mark is in the authors' \`inbox\` until they comment or revise, or you approve.`
