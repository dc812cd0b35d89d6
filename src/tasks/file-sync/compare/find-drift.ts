/** Says where the files and the cluster differ, in values or in layout. `drift` reports this, and `import` answers for it. */
import { placeOf, type Layouts } from '../../../core/approval/index.js'
import { knownValueOf, layoutsIn } from '../../../domain/layouts/index.js'
import { spellingAt } from '../../../domain/formats/index.js'
import type { DiffView } from '../../../domain/queries/index.js'
import { readPolicies, type ClusterReads } from '../../../client/api/internal.js'
import { readReadership } from '../../../client/changes/index.js'
import { namesOf } from '../../../client/changes/path-names.js'
import { iniSigns } from '../pull/choose-spelling.js'
import type { FileComparison } from './compare-files.js'
import { readInheritedLayout } from '../layouts/inherited-layout.js'
import { planLayouts, type Comparing } from '../layouts/plan-layouts.js'
import type { Setting } from '../read/setting.js'
import { asSealed, isStructured, maskSealed } from '../secrets/secrets.js'
import { isDrift } from './verdicts.js'

type LayoutRules = Required<Pick<Comparing, 'keepOrder' | 'governed' | 'readership' | 'inherited'>>

export async function readLayoutRules(
  client: ClusterReads,
  below: string,
  keepOrder: boolean | undefined,
): Promise<LayoutRules> {
  const [governed, readership] = await Promise.all([readPolicies(client), readReadership(client)])
  return { keepOrder, governed, readership, inherited: await readInheritedLayout(client, below) }
}

export interface Drift {
  /** The values that an import would seal are masked. */
  readonly values: readonly DiffView[]
  readonly layouts: readonly DiffView[]
  /** Secrets that may differ. */
  readonly notCompared: readonly string[]
  readonly remarks: readonly string[]
}

export function findDrift(
  { settings, entries, divergences, base }: FileComparison,
  rules: LayoutRules,
): Drift {
  const values = maskSealed(
    divergences.filter(isDrift).map(({ item }) => item),
    base.secrets,
  )
  const returning = new Set(
    divergences.flatMap(({ item, verdict }) => (verdict === 'returning' ? item.path : [])),
  )
  const active = new Map(entries.map(({ path, content }) => [path, knownValueOf(content)]))
  const layouts = new Map([...rules.inherited, ...layoutsIn(active)])
  const allSettings = settings.map((setting) => withoutNeededQuotes(setting, layouts))
  const { differences, remarks } = planLayouts({
    ...rules,
    settings: allSettings.filter(({ path }) => !returning.has(path)),
    allSettings,
    entries,
    differences: asSealed(values, base.secrets),
  })
  const notCompared = divergences.flatMap(({ item, isUncertain }) => (isUncertain ? item.path : []))
  return { values, layouts: differences, notCompared, remarks }
}

/** Returns a sentence, with a space before it, if some of the secrets at `paths` hide plain settings too. */
export function wholeSecretsText(
  { divergences }: FileComparison,
  paths: readonly string[],
): string {
  const named = new Set(paths)
  const whole = divergences.flatMap(({ item }) =>
    named.has(item.path) && isStructured(item.after) ? item.path : [],
  )
  if (whole.length === 0) return ''
  return ` A list or mapping that is sealed whole may differ in its plain fields too: ${namesOf(whole)}.`
}

/** The quotes that `pull` must give a value in INI are no drift, although no layout has them. */
function withoutNeededQuotes(setting: Setting, layouts: Layouts): Setting {
  const { path, value, spellings } = setting
  const areNeeded =
    spellings.at(-1)?.quote !== undefined && typeof value === 'string' && iniSigns.test(value)
  if (!areNeeded || spellingAt(placeOf(path, layouts), '')?.quote !== undefined) return setting
  return { ...setting, spellings: spellings.with(-1, undefined) }
}
