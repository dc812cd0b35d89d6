import type { Command } from 'commander'
import { stringify } from 'yaml'
import type { OpenSession } from '../command-module.js'

const remarks = `
Save it to a file, and propose it once:
  countersign propose --set-file /sys/schemas/admission=FILE --title "Check admission policies"`

export function define(command: Command, open: OpenSession): void {
  command.addHelpText('after', remarks).action(async () => {
    const { policySchema } = await import('../../daemons/kubernetes/admission/index.js')
    // Our document reader refuses YAML aliases.
    const text = stringify(policySchema, { aliasDuplicateObjects: false })
    open().output.result(policySchema, () => text.trimEnd().split('\n'))
  })
}
