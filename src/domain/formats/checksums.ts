/** Recognises the files in which tools write the checksums or digests of other things. */
import { tryParseJson } from '../../base/parse-json.js'
import { isObject } from '../../base/unknown-json.js'

export interface Checksum {
  /** In lower-case hex. Absent for another algorithm. */
  readonly sha256?: string
  /** The file that was hashed, if the line names it. */
  readonly file?: string
}

const algorithm = String.raw`(?:md5|sha[\d/-]{1,9}|blake[\w-]{1,6}|b[23]|sm3)`
const hex = String.raw`(?<hex>(?:[\da-f]{8}){4,16})`
const label = String.raw`[\w.-]{0,40}(?:digest|checksum|${algorithm}(?:sum)?)`

const lineForms = [
  // sha256sum and its relatives, also with the algorithm first, as Get-FileHash prints it.
  String.raw`\\?(?:${algorithm}(?:[:=-]|\s+))?${hex}(?:\s+\*?(?<file>[^\s=:].*))?`,
  // BSD, `--tag` and OpenSSL.
  String.raw`\\?${algorithm} ?\((?<file>.*)\) ?= ?${hex}`,
  // The output of a pipeline's step, and the last line of `docker push`.
  String.raw`(?:export |\S+: )?(?:${label}|hash)\s*[=:]\s*["']?(?:(?:\S+@)?${algorithm}:)?${hex}["']?(?: size: \d+)?`,
  // The name of an archive first.
  String.raw`(?<file>\S+\.(?:t?gz|tar|zip|xz|bz2|zst|[jw]ar|whl|deb|rpm|exe|bin|iso)):?\s+(?:${algorithm}:)?${hex}`,
  // Subresource Integrity.
  String.raw`${algorithm}-[a-z\d+/]{43,86}={0,2}`,
].map((form) => new RegExp(`^${form}$`, 'i'))

/** Comments, the head of a signed list, and what certutil and Get-FileHash print around a hash. */
const frame = /^($|[#;]|-----BEGIN PGP|Hash: SHA|\w+ hash of |CertUtil:|Algorithm\s|Path +:|[- ]+$)/
const checksumName = new RegExp(
  String.raw`(^|[\\/._-])(${algorithm}(sums?)?|shasums?\d*|checksums?|digests?)(\.(txt|asc|json))?$`,
  'i',
)
const otherAlgorithm = /blake|\bb[23](sums?)?\b|sha3-|sm3|512[/-]256/i
/** Longer lines are data, and would make the patterns slow. */
const lineLengthMax = 1000

/** Returns no checksums for a file that holds anything else, unless its name says that it is a checksum file. */
export function readChecksums(name: string, text: string): readonly Checksum[] {
  const isNamed = checksumName.test(name)
  const found = linesOf(text).map((line) => checksumIn(line, name))
  const checksums = found.filter((each) => each !== undefined)
  if (checksums.length === 0) return isNamed && /[\da-f ]{32}|[\w+/]{43}=/i.test(text) ? [{}] : []
  // Forty digits alone are more often a commit.
  const isList = checksums.length === found.length && !/^[\da-f]{40}$/.test(text.trim())
  return isNamed || isList ? checksums : []
}

function linesOf(text: string): readonly string[] {
  const json = tryParseJson(text)
  if (isObject(json)) {
    return Object.entries(json)
      .filter(
        ([key]) =>
          !/^(name|file(name)?|path|image(id|pushed)?|tags?|size|mediatype|algorithm)$/i.test(key),
      )
      .map(([key, value]) => `${key}: ${typeof value === 'string' ? value : ''}`)
  }
  const [signed = ''] = text.split('-----BEGIN PGP SIGNATURE', 1)
  return signed
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => !frame.test(line))
}

function checksumIn(line: string, name: string): Checksum | undefined {
  if (line.length > lineLengthMax) return undefined
  const match = lineForms.map((form) => form.exec(line)).find((each) => each !== null)
  if (match === undefined) return undefined
  const { hex: digits = '', file = '-' } = match.groups ?? {}
  const isSha256 = digits.length === 64 && !otherAlgorithm.test(`${name} ${line}`)
  return {
    ...(isSha256 && { sha256: digits.toLowerCase() }),
    ...(file !== '-' && file !== 'stdin' && { file }),
  }
}
