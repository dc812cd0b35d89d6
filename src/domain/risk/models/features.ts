/**
 * The features of the risk model: the fourteen known for code changes (Kamei 2013), named so that they also fit
 * configuration, and a few that only configuration has.
 */

/** The order is that of the model's inputs. The comments give the names used in the literature. */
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

/** Only configuration changes have these features. They follow the others in the model's inputs. */
export const configurationFeatures = ['jump', 'hourOfWeek', 'sameDay', 'incidents'] as const
type ConfigurationFeature = (typeof configurationFeatures)[number]

export type FeatureName = ChangeFeature | ConfigurationFeature
export type Features<Name extends FeatureName = FeatureName> = Readonly<Record<Name, number>>

/** The descriptions shown to people. For configuration, a file means a path and a line means a value. */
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

/** One feature's contribution to an estimate. It uses integers, because signed data has no fractions. */
export interface FeatureReason<Name extends FeatureName = FeatureName> {
  readonly feature: Name
  readonly meaning: string
  /** The feature's value, in thousandths. */
  readonly valueMilli: number
  /** The feature's contribution to the log odds, in thousandths. A contribution of 693 doubles the odds. */
  readonly logOddsMilli: number
}

const reasonsMax = 5

/** Returns the largest non-zero contributions, strongest first. */
export function reasonsOf<Name extends FeatureName>(
  names: readonly Name[],
  features: Features<Name>,
  contributions: readonly number[],
): readonly FeatureReason<Name>[] {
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
