/** Warns if a service gets a prefix under which fewer people can give it a new setting than under its own. */
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import { counted } from '../../../../base/wording.js'
import type { ChangeScene } from '../../../../domain/queries/index.js'
import { gainedPrefixes } from './expected-readers.js'

export function* warnOfLaxerPrefixes(scene: ChangeScene): Steps<readonly string[]> {
  const warnings: string[] = []
  for (const next of scene.after.services.values()) {
    const [own = '/'] = next.defaultPrefixes ?? []
    for (const prefix of gainedPrefixes(scene.before.services.get(next.name), next)) {
      const [usual = 0, needed] = yield* paced(() =>
        [own, prefix].map((one) => scene.approvalsUnder(one)),
      )
      yield 0
      if (needed === undefined || needed >= usual) continue
      warnings.push(
        `Fewer people could give ${next.name} a new setting: that takes ${counted(needed, 'approval')} under ${prefix}, and ${usual} under ${own}. To prevent that, first give both the same rules.`,
      )
    }
  }
  return warnings
}
