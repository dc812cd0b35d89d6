/**
 * The standalone receipt verifier. `npm run build` bundles it with its imports into one file that needs only Node
 * (scripts/build/bundle.js).
 */
import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { exitOnCrash } from '../../base/crash.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { guardProcess } from '../../base/process-signals.js'
import { jsonBytes, textBytes } from '../../base/text.js'
import type { ReceiptLevel, Trust } from '../../core/audit/receipt/index.js'
import { escapeLines } from '../../domain/wording/index.js'
import {
  checkNamedFile,
  trustInGenesis,
  trustInPolicy,
  withRestores,
} from '../../tasks/verify-log/index.js'
import { StandardStreams } from '../../base/standard-streams.js'

const help = `Usage: node verify.mjs RECEIPT (--genesis genesis.json | --policy FILE)
                       [--level promised|certified|witnessed] [--json]
                       [--restore NAME]...

Verifies a Countersign receipt offline. Get genesis.json or the trust policy
from a source that you trust, not from the sender of the receipt. So also the name
of a restore, which a receipt of a restored cluster needs.

Exit codes:
   0  valid
   2  wrong command line, genesis.json or trust policy
   3  the file is not a receipt
   8  not witnessed yet
   9  invalid
  10  cannot tell: something is missing
  70  internal error
  74  the output cannot be written`

const streams = new StandardStreams()

function main(): number {
  const { values, positionals } = parsed()
  const [name, ...more] = positionals
  const { genesis, policy, level = 'certified', json = false } = values
  const isOne = (genesis === undefined) !== (policy === undefined)
  if (name === undefined || more.length > 0 || !isOne || !isLevel(level)) {
    throw new CountersignError('USAGE', help)
  }
  const trust: Trust =
    genesis === undefined
      ? trustInPolicy(policy ?? '', read(policy ?? ''))
      : trustInGenesis(jsonBytes(read(genesis)))
  const file = { name, bytes: read(name) }
  const { result, lines, failure } = checkNamedFile(
    file,
    withRestores(trust, values.restore),
    level,
  )
  const verdict = [failure === null ? 'valid' : 'NOT VERIFIED', ...lines].join('\n')
  streams.stdout.write(`${json ? JSON.stringify(result) : verdict}\n`)
  return failure === null ? 0 : report(failure)
}

function parsed() {
  const text = { type: 'string' } as const
  try {
    const read = parseArgs({
      options: {
        genesis: text,
        policy: text,
        level: text,
        restore: { ...text, multiple: true },
        json: { type: 'boolean' },
      },
      allowPositionals: true,
      tokens: true,
    })
    // parseArgs keeps the last value of a repeated option.
    const kept: Readonly<Record<string, unknown>> = read.values
    for (const token of read.tokens) {
      if (token.kind !== 'option' || token.name === 'restore') continue
      if (token.value !== undefined && token.value !== kept[token.name]) {
        throw new Error(`--${token.name} is given twice, with different values.`)
      }
    }
    return read
  } catch (thrown) {
    throw new CountersignError('USAGE', `${CountersignError.from(thrown).message}\n\n${help}`)
  }
}

function isLevel(text: string): text is ReceiptLevel {
  return text === 'promised' || text === 'certified' || text === 'witnessed'
}

function read(file: string): Uint8Array {
  try {
    return textBytes(readFileSync(file))
  } catch (thrown) {
    throw new CountersignError('INPUT_INVALID', CountersignError.from(thrown).message)
  }
}

/** Prints the failure, and returns its exit code. */
function report({ code, message }: Pick<CountersignError, 'code' | 'message'>): number {
  streams.stderr.write(code === 'USAGE' ? `${message}\n` : `${code}: ${escapeLines(message)}\n`)
  return errorTable[code].exit
}

function run(): number {
  try {
    return main()
  } catch (thrown) {
    return report(CountersignError.from(thrown))
  }
}

guardProcess()
exitOnCrash(report)
const exitCode = run()
await streams.flush()
process.exitCode = exitCode === 0 && streams.loss !== undefined ? report(streams.loss) : exitCode
