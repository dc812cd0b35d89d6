/** Reads the manifest that `gate` or `verify-artifact` is given. */
import { createReadStream } from 'node:fs'
import type { Command } from 'commander'
import { badInput, readFailure, usage } from '../../base/failures.js'
import { readBounded } from '../../base/read-bounded.js'
import { decodeText } from '../../base/text.js'
import { deploymentLimits } from '../../domain/deployments/index.js'
import {
  parseManifest,
  readPins,
  splitAdvice,
  type Manifest,
  type TextFile,
} from '../../tasks/pipeline-gate/index.js'
import type { Session } from '../session.js'

export interface ManifestOptions {
  readonly manifest?: true
  readonly namespace?: string
  readonly pin?: string
}

export function addManifestOptions(command: Command): Command {
  return command
    .option('--manifest', 'the file (- for stdin) is a rendered Kubernetes manifest: a release')
    .option('--namespace <name>', 'with --manifest: the namespace of objects that name none')
    .option('--pin <file>', 'with --manifest: digests for its tags, one IMAGE@sha256:... a line')
}

/** Refuses an option that would be ignored. */
export function refuseWithoutManifest(options: ManifestOptions & { readonly out?: string }): void {
  const given = (['namespace', 'pin', 'out'] as const).find((name) => options[name] !== undefined)
  if (options.manifest === true || given === undefined) return
  throw usage(`--${given} is for a manifest.`, 'Add --manifest, or leave it out.')
}

export async function loadManifest(
  session: Session,
  file: string,
  { for: target, namespace, pin }: ManifestOptions & { readonly for: string },
): Promise<Manifest> {
  if (namespace !== undefined && !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(namespace)) {
    throw badInput(
      `"${namespace}" is not a namespace.`,
      'Write up to 63 lower-case letters, digits and hyphens.',
    )
  }
  if (file === '-' && pin === '-')
    throw usage('The manifest and --pin cannot both come from stdin.')
  const pins = pin === undefined ? new Map() : readPins(await readText(session, pin))
  return parseManifest(await readText(session, file), { target, namespace, pins })
}

/** Reads a stream, so that a pipe such as `<(helm template ...)` is bounded too. */
async function readText({ environment, resolve }: Session, name: string): Promise<TextFile> {
  if (name === '')
    throw badInput('The file name is empty.', 'Check that the variable which holds it is set.')
  if (name === '-' && environment.stdinIsTerminal) {
    throw usage(
      'Nothing is piped in.',
      'Name a file, or run `helm template ... | countersign gate - --manifest ...`.',
    )
  }
  const file = name === '-' ? 'The input' : name
  const stream: AsyncIterable<Uint8Array> =
    name === '-' ? environment.stdin : createReadStream(resolve(name))
  const bytes = await readBounded(stream, deploymentLimits.manifestBytesMax).catch(
    (thrown: unknown) => {
      if ((thrown as { code?: unknown }).code !== 'EISDIR') throw readFailure(file, thrown)
      throw badInput(
        `${file} is a folder.`,
        'Give one file, such as the output of `helm template` or `kustomize build`.',
      )
    },
  )
  if (bytes === null) {
    throw badInput(
      `${file} is larger than ${deploymentLimits.manifestBytesMax} bytes.`,
      splitAdvice,
    )
  }
  const decoded = decodeText(bytes)
  if (decoded.kind === 'refused') throw badInput(`${file} ${decoded.why}.`)
  return { file, text: decoded.text }
}
