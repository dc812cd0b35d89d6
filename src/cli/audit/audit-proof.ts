import { writeFile } from 'node:fs/promises'
import type { Command } from 'commander'
import {
  renderProofFile,
  shortOrigin,
  type ConsistencyProof,
  type InclusionProof,
} from '../../core/audit/index.js'
import { toBase64, toHex } from '../../core/signing/index.js'
import { resolveGenesis, resolveMirror } from './trust.js'
import {
  consistencyIn,
  inclusionIn,
  mirroredLog,
  openMirror,
  proveState,
  type AuditMirror,
} from '../../tasks/verify-log/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { badInput, outputFailure, usage } from '../../base/failures.js'
import type { Session } from '../session.js'

interface Options {
  readonly index?: string
  readonly size?: string
  readonly out?: string
  readonly consistency?: readonly string[]
  readonly state?: string
  readonly genesis?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[mirror]', 'folder made by `countersign audit monitor` (default: <dir>/mirror)')
    .option('--index <n>', 'prove that this entry is in the log (the first is 0)')
    .option('--size <n>', 'use the tree of this size (default: the whole mirror)')
    .option('--out <file>', 'write the proof to this file (default: stdout)')
    .option(
      '--consistency <sizes...>',
      'prove that the tree grew from the first size to the second',
    )
    .option('--state <path>', 'prove the value that this path had after entry --index')
    .option('--genesis <file>', 'genesis.json for --state (default: the one in the cluster folder)')
    .addHelpText('after', remarks)
    .action(async (directory: string | undefined, options: Options) => {
      const session = open()
      const { index, consistency } = options
      if ((index === undefined) === (consistency === undefined)) {
        throw usage('Give either --index or --consistency.')
      }
      const mirror = await openMirror(resolveMirror(session, directory))
      if (options.state !== undefined) return proveStateAt(session, mirror, options)
      if (index !== undefined) await proveEntry(session, mirror, index, options)
      else await proveGrowth(session, mirror, options)
    })
}

const remarks = `
A proof file needs a signed checkpoint, and a mirror keeps only the latest one.
With a smaller --size, the command prints the root and the proof hashes instead.
Compare that root with a checkpoint that you have.

--state replays the log up to that entry, like \`countersign audit replay\`.`

async function proveStateAt(
  session: Session,
  mirror: AuditMirror,
  { state: path = '', index: indexText, genesis, out, size }: Options,
): Promise<void> {
  const { output, environment, resolve } = session
  if (indexText === undefined || size !== undefined) {
    throw usage('--state needs --index and cannot be used with --size.')
  }
  const index = parseNumber(indexText, '--index')
  const { origin, size: storedSize } = mirror.checkpoint
  if (index >= storedSize)
    throw badInput(`The tree of ${storedSize} entries has no entry ${index}.`)
  const { record, text } = await proveState(mirror, mirroredLog(mirror), {
    path,
    index,
    genesis: await resolveGenesis(session, genesis),
    onTaken: (leaves) => {
      output.progress(`${leaves} leaves replayed`)
    },
  })
  const file = out === undefined ? null : resolve(out)
  if (file !== null) await write(file, text)
  output.result({ origin, index: String(index), path, record, proof: text, file }, () => {
    if (out === undefined)
      return text
        .trimEnd()
        .split('\n')
        .map(environment.stdout.isTerminal ? escapeLine : String)
    const what = record === null ? 'did not exist' : `index ${record.modRevision}`
    return [`proof of ${escapeLine(path)} after leaf ${index} (${what}): ${escapeLine(out)}`]
  })
}

async function proveEntry(
  { output, environment, resolve }: Session,
  mirror: AuditMirror,
  indexText: string,
  options: Options,
): Promise<void> {
  const { checkpoint, note } = mirror
  const index = parseNumber(indexText, '--index')
  const size = options.size === undefined ? checkpoint.size : sizeIn(mirror, options.size, '--size')
  if (index >= size) throw badInput(`The tree of ${size} entries has no entry ${index}.`)
  const isLatest = size === checkpoint.size
  if (!isLatest && options.out !== undefined) {
    throw usage(
      `The mirror has no checkpoint of size ${size}, so it cannot make a proof file.`,
      'Leave out --size or --out.',
    )
  }
  const proof = await inclusionIn(mirror, index, size)
  const file = isLatest ? renderProofFile({ index, path: proof.path, note }) : null
  const out = options.out === undefined ? null : resolve(options.out)
  if (out !== null && file !== null) await write(out, file)
  output.result({ ...inclusionJson(mirror, proof), proof: file, file: out }, () => {
    if (options.out !== undefined) {
      const place = `entry ${index} of ${size} of ${escapeLine(shortOrigin(checkpoint.origin))}`
      return [`${place}: ${escapeLine(options.out)}`]
    }
    if (file === null) return inclusionLines(mirror, proof)
    // Redirected output must be the exact proof. On a terminal, escape it so that control characters cannot hide text.
    const lines = file.trimEnd().split('\n')
    return environment.stdout.isTerminal ? lines.map(escapeLine) : lines
  })
}

async function proveGrowth(
  { output }: Session,
  mirror: AuditMirror,
  { consistency = [], size, out }: Options,
): Promise<void> {
  const [firstText = '', secondText, ...more] = consistency
  if (more.length > 0 || size !== undefined || out !== undefined) {
    throw usage('--consistency takes one or two sizes, and cannot be used with --size or --out.')
  }
  const first = sizeIn(mirror, firstText, '--consistency')
  const second =
    secondText === undefined ? mirror.checkpoint.size : sizeIn(mirror, secondText, '--consistency')
  if (first === 0n || first > second) {
    throw badInput('The first size must be at least 1 and not larger than the second.')
  }
  const proof = await consistencyIn(mirror, first, second)
  output.result(consistencyJson(mirror, proof), () => [
    `${escapeLine(shortOrigin(mirror.checkpoint.origin))} grew from ${first} to ${second}`,
    `  root at ${first}  ${toBase64(proof.firstRoot)}`,
    `  root at ${second}  ${toBase64(proof.secondRoot)}`,
    ...proof.path.map(toBase64),
  ])
}

/** Sizes and indices are uint64, which JSON numbers cannot hold, so they are strings. */
function inclusionJson(
  { checkpoint }: AuditMirror,
  { index, size, root, leafHash, path }: InclusionProof,
) {
  return {
    origin: checkpoint.origin,
    index: String(index),
    size: String(size),
    root: toHex(root),
    leafHash: toHex(leafHash),
    path: path.map(toHex),
  }
}

function inclusionLines({ checkpoint }: AuditMirror, { index, size, root, path }: InclusionProof) {
  return [
    `entry ${index} of ${size} of ${escapeLine(shortOrigin(checkpoint.origin))}`,
    `  root at ${size}  ${toBase64(root)}`,
    ...path.map(toBase64),
  ]
}

function consistencyJson({ checkpoint }: AuditMirror, proof: ConsistencyProof) {
  return {
    origin: checkpoint.origin,
    first: String(proof.first),
    second: String(proof.second),
    firstRoot: toHex(proof.firstRoot),
    secondRoot: toHex(proof.secondRoot),
    path: proof.path.map(toHex),
  }
}

function sizeIn({ checkpoint }: AuditMirror, text: string, option: string): bigint {
  const size = parseNumber(text, option)
  if (size <= checkpoint.size) return size
  throw badInput(`The mirror has ${checkpoint.size} entries, not ${text}.`)
}

function parseNumber(text: string, option: string): bigint {
  if (!/^(0|[1-9]\d{0,18})$/.test(text)) throw usage(`${option}: "${text}" is not a number.`)
  return BigInt(text)
}

async function write(file: string, text: string): Promise<void> {
  try {
    await writeFile(file, text)
  } catch (thrown) {
    throw outputFailure(file, thrown)
  }
}
