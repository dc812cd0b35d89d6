import { once } from 'node:events'
import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import {
  makeCosignerKey,
  shortOrigin,
  type Submission,
  type WitnessAnswer,
} from '../../core/audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { listenOn } from '../../server/api/http/index.js'
import { encodeVerifierKey, renderNote } from '../../core/signing/index.js'
import { WitnessState } from '../../server/storage/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { usage } from '../../base/failures.js'
import { readKey } from '../local-files.js'
import type { Session } from '../session.js'
import {
  createWitnessServer,
  readWitnessConfig,
  WitnessService,
} from '../../daemons/witness/index.js'

export function define(command: Command, open: OpenSession): void {
  command
    // Not a `requiredOption`, because commander would require it of `witness init` too.
    .option('--config <file>', 'file made by `countersign witness init` (default: ./witness.yaml)')
    .addHelpText('after', remarks)
    .action(async (options: { readonly config?: string }) => {
      const session = open()
      const config = options.config ?? 'witness.yaml'
      if (options.config === undefined && !existsSync(session.resolve(config))) {
        throw usage('There is no witness.yaml here.', 'Go to its folder, or add `--config <file>`.')
      }
      await runWitness(session, config)
    })
}

const remarks = `
Serves these routes over plain HTTP:
  POST <prefix>/add-checkpoint
  GET  <prefix>/<hex sha256(origin)>/checkpoint
  GET, POST <prefix>/<hex sha256(origin)>/nodes
Prints each cosignature on stdout. Stops on SIGTERM or SIGINT.

The operators of a log must not run its witness.`

async function runWitness(session: Session, configFile: string): Promise<void> {
  const { output, environment, options } = session
  const config = await readWitnessConfig(session.resolve(configFile))
  const signer = await readKey(environment, {
    file: config.keyFile,
    ...(options.passphraseFile !== undefined && {
      passphraseFile: session.resolve(options.passphraseFile),
    }),
  })
  const cosigner = { name: config.name, signer }
  const vkey = encodeVerifierKey(makeCosignerKey(config.name, signer))
  const state = await WitnessState.open(config.data)
  try {
    const service = new WitnessService({
      cosigner,
      logs: config.logs,
      state,
      wallMs: () => environment.wallMs(),
      onAnswer: (submission, answer) => {
        printAnswer(session, submission, answer)
      },
    })
    environment.runAs('daemon')
    const { stop, done } = session.abortOnInterrupt()
    const server = createWitnessServer({
      service,
      prefix: config.prefix,
      onFailure: (error) => {
        stop.abort(CountersignError.from(error))
      },
    })
    const url = `${await listenOn(server, config.listen, 'logs')}${config.prefix}`
    output.result({ event: 'started', url, vkey, logs: [...config.logs.keys()] }, () => [
      `witness ${escapeLine(config.name)} at ${url}`,
      `  key   ${vkey}`,
      ...[...config.logs.keys()].map((origin) => `  log   ${escapeLine(origin)}`),
    ])
    if (!stop.signal.aborted) await once(stop.signal, 'abort')
    done()
    await server.close()
    if (stop.signal.reason instanceof CountersignError) throw stop.signal.reason
  } finally {
    await state.close()
  }
  output.result({ event: 'stopped' }, () => ['stopped'])
}

/**
 * Reports a cosignature, or the refusal of a signed checkpoint that is inconsistent with the known one. A refused note
 * is printed in full, since it may be evidence against the log.
 */
function printAnswer(
  { output }: Session,
  { old, note, checkpoint }: Submission,
  answer: WitnessAnswer,
) {
  const facts = { origin: checkpoint.origin, old: String(old), size: String(checkpoint.size) }
  const sizes = `${escapeLine(shortOrigin(facts.origin))}  ${facts.old} -> ${facts.size}`
  if (answer.status === 200)
    output.result({ event: 'cosigned', ...facts }, () => [`cosigned  ${sizes}`])
  if (answer.status === 422) {
    output.result({ event: 'refused', ...facts, note: renderNote(note) }, () => [
      `REFUSED   ${sizes}: ${answer.body.trimEnd()}`,
      ...renderNote(note)
        .split('\n')
        .map((line) => `  ${escapeLine(line)}`),
    ])
  }
}
