import { writeFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { readService } from '../../client/changes/index.js'
import { keepOutOfGit } from '../../base/out-of-git.js'
import { generateIdentity } from '../../client/api/index.js'
import { servicePath, withRecipient } from '../../client/api/invitations/index.js'
import { recipientCode } from '../../domain/review/index.js'
import type { OpenSession } from '../command-module.js'
import { usage } from '../../base/failures.js'
import { readClusterFolder, writeNewFile } from '../local-files.js'
import { addTextOptions, fingerprintOption, type TextOptions } from '../shared-options.js'
import { proposeRecipient } from './invited-recipient.js'

interface Options extends TextOptions {
  readonly code?: string
  readonly out?: string
}

export function define(command: Command, open: OpenSession): void {
  const described = command
    .argument('<service>', 'name of the service under /sys/services/')
    .option('--out <file>', 'identity file to write (default: <service>.identity)')
    .addOption(
      fingerprintOption(
        'make no key here, and propose the one that `join` handed in with this fingerprint',
      ),
    )
  addTextOptions(described)
    .addHelpText('after', remarks)
    .action(async (service: string, options: Options) => {
      const session = open()
      const { out, code, title, reason, ticket } = options
      if (code !== undefined) {
        if (out !== undefined)
          throw usage('--fingerprint makes no identity file.', 'Leave out --out.')
        await proposeRecipient(session, service, options)
        return
      }
      if ((title ?? reason ?? ticket) !== undefined || session.isDryRun)
        throw usage('--title, --reason, --ticket and --dry-run need --fingerprint.')
      // The usual advice, to found a cluster, is wrong on the machine of a service.
      const { directory, problem } = session.found()
      if (problem === undefined) await readClusterFolder(directory, inviteText(service))
      const identityFile = session.resolve(out ?? `${service}.identity`)
      const documentFile = `${identityFile.replace(/\.identity$/, '')}.service.json`
      const at = servicePath(service)
      const before = await readService(await session.client(), service)
      const { secret, recipient } = await generateIdentity()
      const document = withRecipient(service, before, recipient)
      // Losing an identity also loses everything that is sealed for it.
      const text = `# ${service}: ${recipient}\n${secret}\n`
      await keepOutOfGit(identityFile)
      await writeNewFile(identityFile, text, 'Choose another file with --out.', 0o600)
      await writeFile(documentFile, `${JSON.stringify(document, null, 2)}\n`)
      session.output.result({ service, recipient, identityFile, documentFile }, () => [
        `recipient of ${service}  ${recipient}`,
        `  identity     ${identityFile} (secret: keep it on the machine of the service)`,
        `  document     ${documentFile}`,
        `  fingerprint  ${recipientCode(recipient)}`,
      ])
      session.output.note(
        'Next, a person who can propose changes to services runs:',
        `  countersign propose --as <person> --set-file ${at}=${documentFile} --title "Seal values for ${service}"`,
        before?.recipient !== undefined &&
          `Keep the old identity. Once that change is active, seal the secrets again with it: \`countersign sealed reseal --for ${service} --identity FILE\`.`,
      )
    })
}

const inviteText = (service: string): string =>
  `Ask a member for the line of \`countersign invite ${service} --sealed\`, and run it here. It fetches those files and makes the key.`

const remarks = `
Identities and sealed values use the format of age (age-encryption.org), so the
age program can open them too. To use an old and a new identity together, put
both into one file.`
