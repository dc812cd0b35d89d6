import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { lstat, stat } from 'node:fs/promises'
import path from 'node:path'
import { pipeline } from 'node:stream/promises'
import type { CountersignError } from '../../base/errors.js'
import {
  deploymentLimits,
  isDigest,
  isTarget,
  readReference,
  type Digest,
} from '../../domain/deployments/index.js'
import { badInput, readFailure } from '../../base/failures.js'
import type { Session } from '../session.js'
import { shellWord } from '../terminal-text.js'

export const artifactArgument = ['<artifact>', 'IMAGE@sha256:..., sha256:..., or a file'] as const
export const targetOption = ['--for <target>', 'where it runs, e.g. prod/payments'] as const

export const usualReceiptFile = 'countersign-receipt.json'

export interface Artifact {
  /** Null if only a digest was given. */
  readonly name: string | null
  readonly digest: Digest
}

/**
 * Reads an image reference, a digest or a file. Text that ends in a digest and also names a file is refused unless the
 * file has that digest, because the pipeline's next step may interpret it either way.
 */
export async function readArtifact({ resolve }: Session, text: string): Promise<Artifact> {
  const reference = readReference(text)
  const file = resolve(text)
  const found = text === '' ? null : await lstat(file).catch(() => null)
  if (found === null) {
    if (reference.kind === 'digest') return { name: reference.name, digest: reference.digest }
    throw notAnArtifact(text, reference.kind)
  }
  const digest = await digestOfFile(file, text)
  const claimed = /(?:^|@)(sha256:[0-9a-f]{64})$/.exec(text)?.[1]
  if (claimed !== undefined && claimed !== digest) {
    throw badInput(
      `"${text}" names a digest, and is also a file with another digest: ${digest}.`,
      'Rename the file. If you mean the image, remove the file or run this in another folder.',
    )
  }
  return { name: reference.kind === 'digest' ? reference.name : path.basename(file), digest }
}

async function digestOfFile(file: string, text: string): Promise<Digest> {
  const found = await stat(file).catch((thrown: unknown) => {
    throw readFailure(text, thrown)
  })
  if (!found.isFile()) {
    throw badInput(`${text} is not a file.`, 'Pack a folder into an archive, and name that.')
  }
  const hash = createHash('sha256')
  await pipeline(createReadStream(file), hash).catch((thrown: unknown) => {
    throw readFailure(text, thrown)
  })
  return `sha256:${hash.digest('hex')}`
}

function notAnArtifact(text: string, kind: 'tag' | 'malformed'): CountersignError {
  if (text === '') {
    return badInput('The artifact is empty.', 'Check that the variable which holds it is set.')
  }
  if (text === '-')
    return badInput('Only a manifest is read from stdin.', 'Add --manifest, or name a file.')
  if (/^[./~]/.test(text)) return badInput(`There is no file ${text}.`, 'Check the path.')
  const isMeantAsDigest = /@|^sha\d+:|^[0-9a-f]{64}$/i.test(text)
  if (isMeantAsDigest && !isDigest(text.slice(text.lastIndexOf('@') + 1))) {
    return badInput(
      `"${text}" has no valid digest.`,
      'Write IMAGE@sha256:DIGITS or sha256:DIGITS, with all 64 hex digits in lower case.',
    )
  }
  if (kind === 'malformed') {
    return badInput(
      `"${text}" is not an image reference, and no file has this name.`,
      'Write one image as [HOST[:PORT]/]PATH[:TAG]@sha256:DIGITS. A path has lower-case letters and digits, joined by . _ - and /.',
    )
  }
  const image = shellWord(text)
  return badInput(
    `"${text}" has no digest, and no file has this name. A tag cannot be approved, because it can be moved to other code.`,
    `Use the digest that your build printed, or resolve the tag: \`crane digest ${image}\` or \`docker buildx imagetools inspect ${image}\`. Then approve and deploy ${text}@sha256:...`,
  )
}

export function readTarget(text: string): string {
  if (isTarget(text)) return text
  const { targetSegmentsMax, targetBytesMax } = deploymentLimits
  throw badInput(
    `"${text}" is not a target.`,
    `Write a name such as prod/payments: letters, digits and . _ ~ - in up to ${targetSegmentsMax} segments and ${targetBytesMax} characters, without a slash at either end. No segment may begin with sha256-.`,
  )
}
