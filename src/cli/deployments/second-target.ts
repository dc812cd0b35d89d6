/** The options with which `gate` proposes for a second target too. */
import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { usage } from '../../base/failures.js'
import type { Manifest } from '../../tasks/pipeline-gate/index.js'
import type { Session } from '../session.js'
import { readTarget } from './artifact.js'
import { loadManifest, type ManifestOptions } from './manifest.js'

export interface SecondOptions extends ManifestOptions {
  readonly for: string
  readonly plan?: string
  readonly then?: string
  readonly thenManifest?: string
  readonly thenNamespace?: string
}

export function addSecondOptions(command: Command): Command {
  return command
    .option(
      '--then <target>',
      'also propose it for this target, where it follows after its time on the first',
    )
    .option('--then-manifest <file>', 'with --manifest: the manifest for --then, if it differs')
    .option('--then-namespace <name>', 'with --manifest: the namespace for --then, if it differs')
}

export function checkSecondOptions(file: string, options: SecondOptions): void {
  const { then, thenManifest, thenNamespace, manifest } = options
  if ((thenManifest ?? thenNamespace) !== undefined && (then === undefined || manifest !== true)) {
    throw usage(
      '--then-manifest and --then-namespace need both --manifest and --then.',
      'Add them, or leave it out.',
    )
  }
  if (then === undefined) return
  readTarget(then)
  if (then === options.for) {
    throw usage(
      '--for and --then name the same target.',
      'Write --for staging/shop --then prod/shop.',
    )
  }
  if (options.plan !== undefined) {
    throw usage(
      'A plan is made for one target.',
      'Leave out --then, and gate the plan of each target.',
    )
  }
  if (manifest && (options.pin === '-' || (file === '-' && (thenManifest ?? file) === '-'))) {
    throw usage(
      'With --then, stdin would have to be read twice.',
      'Write it to a file, and name that.',
    )
  }
}

export function loadSecondManifest(
  session: Session,
  file: string,
  options: SecondOptions,
): Promise<Manifest> {
  const {
    then = '',
    thenManifest = file,
    thenNamespace: namespace = options.namespace,
    pin,
  } = options
  return loadManifest(session, thenManifest, { for: then, ...definedFields({ namespace, pin }) })
}
