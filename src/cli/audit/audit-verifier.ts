import { existsSync, readFileSync } from 'node:fs'
import type { Command } from 'commander'
import { CountersignError } from '../../base/errors.js'
import type { OpenSession } from '../command-module.js'

export function define(command: Command, open: OpenSession): void {
  command.action(() => {
    const { output } = open()
    const program = verifierProgram()
    output.result({ program }, () => program.trimEnd().split('\n'))
  })
}

/** Reads the bundled verifier from this build, or from dist/ when running from source. */
function verifierProgram(): string {
  const places = ['../receipt/verify.mjs', '../../../dist/src/cli/receipt/verify.mjs']
  const file = places.map((place) => new URL(place, import.meta.url)).find((one) => existsSync(one))
  if (file === undefined) {
    throw new CountersignError('INTERNAL', 'This build has no verifier. Run `npm run build`.')
  }
  return readFileSync(file, 'utf8')
}
