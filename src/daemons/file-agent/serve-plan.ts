/** The `serve` section of a plan: a local port beside the files, or instead of them. */
import { readFile } from 'node:fs/promises'
import { systemCodeOf } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'
import { isAtOrBelow } from '../../core/approval/index.js'
import { flagFoldersOf } from '../../domain/flags/index.js'
import type { DocumentFields } from '../../domain/formats/index.js'
import { checkPrefixes } from '../../domain/formats/settings/several-prefixes.js'
import { newToken, parseServeAddress, type ServeAddress } from '../serve-address.js'
import { escapeNames } from './escape-names.js'
import { resolvePath } from './plan-fields.js'
import type { Template } from './template.js'
import { wholeFile } from './whole-file.js'

const tokenLengthMin = 16

export interface ServePlan {
  readonly address: ServeAddress
  readonly tokenFile: string
  readonly prefixes: readonly string[]
  /** The port reads what a JSON file of its prefixes would, and refuses the same values. */
  readonly template: Template
}

export function readServe(fields: DocumentFields, folder: string): ServePlan {
  const address = parseServeAddress(fields.place('listen'), fields.text('listen'), folder)
  const tokenFile = resolvePath(folder, fields.place('tokenFile'), fields.text('tokenFile'))
  const given = Array.isArray(fields.any('from')) ? fields.texts('from') : [fields.text('from')]
  fields.end()
  if ('port' in address && address.port === 0)
    throw badInput(`${fields.place('listen')} needs a port that the program knows, and not 0.`)
  const prefixes = given.map(escapeNames)
  checkPrefixes(prefixes)
  const [from = '', ...shared] = prefixes
  const file = { from, ...(shared.length > 0 && { shared }), to: 'the local port' }
  // A program has defaults for its flags, and must lose its only one when that is rolled back.
  const template = wholeFile({ ...file, format: 'json', allowEmpty: true })
  return { address, tokenFile, prefixes, template }
}

/** Returns what reaches the program without a reload: all that is served, or at least the flags, unless a file has it too. */
export function livePlacesIn(
  { prefixes }: ServePlan,
  ofFiles: readonly Template[],
): readonly string[] {
  const isLive = (place: string): boolean =>
    ofFiles.every(
      ({ reads, leftOut = [] }) =>
        leftOut.includes(place) ||
        !reads.some((read) => isAtOrBelow(read, place) || isAtOrBelow(place, read)),
    )
  return prefixes.flatMap((prefix) =>
    isLive(prefix) ? prefix : flagFoldersOf([prefix]).filter(isLive),
  )
}

/** Creates the file if it is missing. The token outlasts the agent, because the program reads it only once. */
export async function openToken({ tokenFile }: ServePlan): Promise<string> {
  const next = 'Correct serve.tokenFile in the plan, or delete the file to get a new token.'
  const fail = (thrown: unknown): never => {
    const cause = systemCodeOf(thrown) ?? 'unknown cause'
    throw badInput(`Cannot keep the token in ${tokenFile} (${cause}).`, next)
  }
  const text = await readFile(tokenFile, 'utf8').catch(async (thrown: unknown) => {
    if (systemCodeOf(thrown) !== 'ENOENT') fail(thrown)
    const token = newToken()
    await replaceFile(tokenFile, token, 0o600).catch(fail)
    return token
  })
  if (new RegExp(`^[!-~]{${tokenLengthMin},}$`).test(text.trim())) return text.trim()
  throw badInput(
    `${tokenFile} must hold one word of at least ${tokenLengthMin} ASCII characters.`,
    next,
  )
}
