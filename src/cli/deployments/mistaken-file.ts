/** Notices a file whose hash is probably not what the pipeline wants approved. */
import { open } from 'node:fs/promises'
import { badInput } from '../../base/failures.js'
import { decodeText } from '../../base/text.js'
import { readReference } from '../../domain/deployments/index.js'
import { readChecksums, type Checksum } from '../../domain/formats/index.js'
import { shellWord } from '../terminal-text.js'

/** Files of digests are shorter, and a manifest shows what it is by then. */
const headBytes = 64 * 1024

/** Returns a warning, or null. Throws for a file in which a tool wrote the digest or checksum of what was built. */
export async function mistakeIn(file: string, name: string): Promise<string | null> {
  const text = await readHead(file)
  if (text === '') return `${name} is empty. Check that the step which writes it succeeded.`
  return text === null ? null : mistakeInText(text, name)
}

export async function isChecksumFile(file: string): Promise<boolean> {
  const text = (await readHead(file)) ?? ''
  return digestsIn(text).length > 0 || readChecksums(file, text).length > 0
}

/** Returns the first whole lines, or null if this is no text file. */
async function readHead(file: string): Promise<string | null> {
  // The argument can be an image, and no file.
  const handle = await open(file).catch(() => null)
  if (handle === null) return null
  const { buffer, bytesRead } = await handle
    .read(Buffer.alloc(headBytes), 0, headBytes, 0)
    .finally(() => handle.close())
  const decoded = decodeText(buffer.subarray(0, bytesRead))
  if (decoded.kind !== 'ok') return null
  const end = bytesRead === headBytes ? decoded.text.lastIndexOf('\n') : -1
  return end > 0 ? decoded.text.slice(0, end) : decoded.text
}

const ifMeant = 'If you do mean this file, give its own sha256:... with --name.'

function mistakeInText(text: string, name: string): string | null {
  const digests = digestsIn(text)
  const [first] = digests
  if (first !== undefined) {
    const what = digests.length === 1 ? `the digest ${first}` : `${digests.length} digests`
    const how =
      text.trim() === first
        ? `Give its content: countersign gate "$(cat ${shellWord(name)})" ...`
        : `Give the digest itself: countersign gate ${shellWord(first)} ...`
    const several = digests.length === 1 ? '' : ' For all at once, use --manifest with --pin.'
    throw badInput(
      `${name} names ${what}. Approving the hash of this file would approve nothing that it names.`,
      `${how}${several} ${ifMeant}`,
    )
  }
  const checksums = readChecksums(name, text)
  if (checksums.length > 0) {
    throw badInput(
      `${name} is a checksum file. Approving its hash would approve nothing that it names.`,
      `${adviceFor(checksums)} ${ifMeant}`,
    )
  }
  const hashed = `The hash of ${name} is to be approved`
  const has = (field: string): boolean => new RegExp(`(^|[{,]) *"?${field}"?: ?\\S`, 'm').test(text)
  if (/\.(ya?ml|json)$/i.test(name) && has('apiVersion') && has('kind')) {
    return `${hashed}. To show approvers its objects and have its images approved, add --manifest.`
  }
  return /[=:]\s*["']?([\w./:-]{1,255}@)?sha256:[\da-f]{64}/.test(text)
    ? `${hashed}, not the digests in it.`
    : null
}

function adviceFor([{ file, sha256 } = {}, ...more]: readonly Checksum[]): string {
  const artifact = file === undefined ? 'FILE' : shellWord(file)
  const which = more.length === 0 ? 'the artifact itself' : 'each artifact that you deploy'
  const digest = sha256 === undefined ? '' : ` Or give its digest, sha256:${sha256}.`
  return `Give ${which}: countersign gate ${artifact} ...${digest}`
}

/** Reads what `docker build --iidfile` and `--metadata-file`, kaniko, ko, Jib and `crane digest` write. */
function digestsIn(text: string): readonly string[] {
  const ofBuildx = /^\s*\{/.test(text)
    ? [...text.matchAll(/"containerimage\.digest":\s*"([^"]*)"/g)]
    : []
  const lines = ofBuildx.length > 0 ? ofBuildx.map(([, digest = '']) => digest) : text.split('\n')
  const words = lines
    .map((line) => line.trim().replace(/^(["'])(.*)\1$/, '$2'))
    .filter((word) => word !== '')
    .map((word) => (/^[0-9a-f]{64}$/i.test(word) ? `sha256:${word.toLowerCase()}` : word))
  return words.every((word) => readReference(word).kind === 'digest') ? words : []
}
