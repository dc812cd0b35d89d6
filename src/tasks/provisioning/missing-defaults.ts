/** Finds the safe defaults (docs/operating/founding.md#safe-defaults) that the rules of a new cluster lack. */
import {
  globCovers,
  globsOverlap,
  parseGlob,
  type Genesis,
  type Rule,
} from '../../core/approval/index.js'

/** The documents here govern the cluster. They hold no secrets, and one person must not bring back an old one. */
export const guardedGlobs = ['/sys/**', '/admission/**']

/** Returns a warning for each default that some paths lack. A rule with `rollback: {plan: none}` lacks none by mistake. */
export function missingDefaults({ policies }: Pick<Genesis, 'policies'>): string[] {
  const all = policies.flatMap(({ document }) => document.rules)
  const [ordinary = [], emergency = []] = ['ordinary', 'emergency'].map((wanted) =>
    all.filter(({ kind = 'ordinary' }) => kind === wanted),
  )
  const plain = globsThatLack(ordinary, refusesSecrets)
  // The rules for emergencies replace the ordinary ones, so they need the field themselves.
  const plainInEmergency = globsThatLack(emergency, refusesSecrets)
  return [
    warning(
      plain,
      'a secret in plain text is accepted, and stays in the log for ever',
      'Add `secrets: sealed` to their rule',
    ),
    warning(
      plainInEmergency,
      'an emergency may write a secret in plain text',
      'Add `secrets: sealed` to the rule for emergencies',
    ),
    warning(
      globsThatLack(ordinary, settlesRollback),
      'one person cannot roll a bad change back',
      'Give their rule a `bake` time, and a `rollback` that one person may ask for',
    ),
    warning(
      guardedGlobs.filter((glob) => mayBeRolledBack(ordinary, glob)),
      'a rollback without new approvals can undo a stricter rule or a revoked key',
      'Add a rule for them with `rollback: {plan: none}`',
    ),
  ].flat()
}

function warning(globs: readonly string[], harm: string, remedy: string): string[] {
  if (globs.length === 0) return []
  return [`under ${globs.join(', ')}, ${harm}. ${remedy}: docs/operating/founding.md#safe-defaults`]
}

/** Returns the globs of settings that people may propose on, unless the rules that cover the whole glob are enough. */
function globsThatLack(
  rules: readonly Rule[],
  areEnough: (covering: readonly Rule[]) => boolean,
): string[] {
  const opened = rules.flatMap(({ propose, paths }) => (propose === undefined ? [] : paths))
  return [...new Set(opened)]
    .filter((glob) => !guardedGlobs.some((guarded) => covers(guarded, glob)))
    .filter((glob) => !areEnough(rulesOver(rules, glob)))
}

function refusesSecrets(rules: readonly Rule[]): boolean {
  return rules.some(({ secrets }) => secrets === 'sealed')
}

/** Reports whether the rules let one person roll back, or say that nobody may. */
function settlesRollback(rules: readonly Rule[]): boolean {
  const grants = rules.flatMap(({ rollback }) => rollback ?? [])
  if (grants.some(({ plan }) => plan === 'none')) return true
  return (
    grants.length > 0 &&
    grants.every((grant) => 'by' in grant && grant.by.some(({ count }) => count === 1)) &&
    rules.some(({ bake, stages }) => (bake ?? stages?.at(-1)?.bake) !== undefined)
  )
}

function mayBeRolledBack(rules: readonly Rule[], glob: string): boolean {
  const isGranted = rules.some(
    ({ rollback, paths }) =>
      rollback?.plan === 'inverse' && paths.some((one) => globsOverlap(parsed(one), parsed(glob))),
  )
  return isGranted && !rulesOver(rules, glob).some(({ rollback }) => rollback?.plan === 'none')
}

export function rulesOver(rules: readonly Rule[], glob: string): readonly Rule[] {
  return rules.filter(({ paths }) => paths.some((one) => covers(one, glob)))
}

export const covers = (outer: string, inner: string): boolean =>
  globCovers(parsed(outer), parsed(inner))

/** Genesis has been decoded, so each of its globs is valid. */
export const parsed = (glob: string): NonNullable<ReturnType<typeof parseGlob>> =>
  parseGlob(glob) ?? []
