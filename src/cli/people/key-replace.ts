import type { Command } from 'commander'
import { isTrialKey, type Person, type PersonKey } from '../../core/approval/index.js'
import type { Governance } from '../../client/changes/governed-documents.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { keysByPurpose } from '../../tasks/people/index.js'
import { findKeys, onlyKeyOf } from './find-person.js'
import { codeOption } from './invited.js'
import { keyFileOption, proposeNewKey, type FoundRequest, type KeySource } from './new-key.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

interface Options extends TextOptions, KeySource {
  readonly old?: string
}

export function define(command: Command, open: OpenSession): void {
  addTextOptions(
    command
      .argument('<person>', 'owner of the key: id or full name')
      .option(...keyFileOption)
      .addOption(codeOption())
      .option('--old <key>', 'the key to revoke, if there are several: the first digits of its id'),
  )
    .addHelpText('after', remarks)
    .action(async (text: string, options: Options) => {
      await proposeNewKey(open(), text, options, (found, person, request) =>
        replacedKeys(found, person, request, options.old),
      )
    })
}

/** A new folder of a service brings both kinds of key, so it replaces both. */
function replacedKeys(
  found: Governance,
  person: Person,
  request: FoundRequest,
  named: string | undefined,
): readonly PersonKey[] {
  const { id } = person
  const again = `countersign key replace ${id} --old <key>`
  const { main, trial } = keysByPurpose(found, person)
  const isForTrials = isTrialKey(request, person)
  if (isForTrials && trial.length === 0) {
    throw badInput(`${id} has no trial key to replace.`, `Add this one: countersign key add ${id}`)
  }
  const alike = isForTrials ? trial : main
  const old =
    named === undefined ? onlyKeyOf(found, person, alike, again) : findKeys(found, named)[0]
  if (!alike.includes(old)) {
    const purpose = trial.length === 0 ? '' : ` for ${isForTrials ? 'trials' : 'reports'}`
    throw badInput(`The key ${named ?? ''} is not an active key of ${id}${purpose}.`, again)
  }
  // Nothing says which of several trial keys lay beside the old key.
  const isPair = request.invited?.trialKey !== undefined && main.length === 1 && trial.length === 1
  return isPair ? [old, ...trial] : [old]
}

const remarks = `
Adds the new key and revokes the old one in one change. The new key can approve
only changes that are proposed after its cool-off. To avoid that gap, use
\`key add\` now and \`key revoke\` after the cool-off.
If the old key may be stolen, use \`key revoke\` first: it is never delayed.
If that would leave too few approvers, it is refused, and this command is the way.`
