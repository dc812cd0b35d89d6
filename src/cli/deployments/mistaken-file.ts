/** Notices a file whose hash is probably not what the pipeline wants approved. */
import { open } from 'node:fs/promises'
import { badInput } from '../../base/failures.js'
import { decodeText } from '../../base/text.js'
import { readReference } from '../../client/deployments/index.js'
import { shellWord } from '../terminal-text.js'

/** Files of digests are shorter, and a manifest shows what it is by then. */
const headBytes = 64 * 1024

/** Returns a warning, or null. Throws for a file in which a build tool wrote the digest of what it built. */
export async function mistakeIn(file: string, name: string): Promise<string | null> {
  // The argument can be an image, and no file.
  const handle = await open(file).catch(() => null)
  if (handle === null) return null
  const { buffer, bytesRead } = await handle
    .read(Buffer.alloc(headBytes), 0, headBytes, 0)
    .finally(() => handle.close())
  if (bytesRead === 0) return `${name} is empty. Check that the step which writes it succeeded.`
  const decoded = decodeText(buffer.subarray(0, bytesRead))
  return decoded.kind === 'ok' ? mistakeInText(decoded.text, name) : null
}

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
      `${how}${several} If you do mean the file, give its own sha256:... with --name.`,
    )
  }
  const hashed = `The hash of ${name} is to be approved`
  if (/^[0-9a-f]{64} [ *]\S/i.test(text)) return `${hashed}, not the files that it lists.`
  const has = (field: string): boolean => new RegExp(`(^|[{,]) *"?${field}"?: ?\\S`, 'm').test(text)
  return /\.(ya?ml|json)$/i.test(name) && has('apiVersion') && has('kind')
    ? `${hashed}. To show approvers its objects and have its images approved, add --manifest.`
    : null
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
