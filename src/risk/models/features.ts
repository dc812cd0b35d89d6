/**
 * The fourteen features by which changes of code are known to be risky (Kamei 2013), in words that fit a
 * change of the configuration as well, and what only a configuration tells.
 */

/** In the order in which models take them. Beside each name, the one that it has in the literature. */
export const changeFeatures = [
  'services', // ns, subsystems
  'folders', // nd
  'files', // nf
  'spread', // entropy
  'added', // la
  'removed', // ld
  'size', // lt
  'restores', // fix
  'authors', // ndev
  'idleDays', // age
  'revisions', // nuc
  'experience', // exp
  'recentExperience', // rexp
  'localExperience', // sexp
] as const
export type ChangeFeature = (typeof changeFeatures)[number]

/** Only a change of the configuration has these; they come after the others. */
export const configurationFeatures = ['jump', 'hourOfWeek', 'sameDay', 'incidents'] as const
type ConfigurationFeature = (typeof configurationFeatures)[number]

export type FeatureName = ChangeFeature | ConfigurationFeature
export type Features<Name extends FeatureName = FeatureName> = Readonly<Record<Name, number>>

/** What people read. A file is a path of the configuration, a line one of its values. */
const featureMeanings: Readonly<Record<FeatureName, string>> = {
  services: 'services touched',
  folders: 'folders touched',
  files: 'files touched',
  spread: 'spread over the files, in bits',
  added: 'lines added or changed',
  removed: 'lines removed or changed',
  size: 'lines in these files before the change',
  restores: 'is a rollback or a fix',
  authors: 'people who changed these files so far',
  idleDays: 'days since these files were last changed, on average',
  revisions: 'earlier changes to these files',
  experience: 'earlier file changes by the author',
  recentExperience: 'recent file changes by the author',
  localExperience: 'files of these services that the author knows',
  jump: 'largest jump of a number (logarithm)',
  hourOfWeek: 'hour of the week in UTC, from Monday',
  sameDay: 'changes to these services within a day',
  incidents: "share of the author's changes here that ended badly",
}

/** Why a model says what it says, in integers: what is signed carries no fractions. */
export interface Reason<Name extends FeatureName = FeatureName> {
  readonly feature: Name
  readonly meaning: string
  /** The feature's value, in thousandths. */
  readonly valueMilli: number
  /** By how much it raised (or lowered) the logarithm of the odds, in thousandths: 693 doubles them. */
  readonly logOddsMilli: number
}

const reasonsMax = 5

/** The strongest first; what moved nothing is left out. */
export function reasonsOf<Name extends FeatureName>(
  names: readonly Name[],
  features: Features<Name>,
  contributions: readonly number[],
): readonly Reason<Name>[] {
  return names
    .map((feature, at) => ({
      feature,
      meaning: featureMeanings[feature],
      valueMilli: Math.round(features[feature] * 1000),
      logOddsMilli: Math.round((contributions[at] ?? 0) * 1000),
    }))
    .filter(({ logOddsMilli }) => logOddsMilli !== 0)
    .sort((a, b) => Math.abs(b.logOddsMilli) - Math.abs(a.logOddsMilli))
    .slice(0, reasonsMax)
}
