/** Gives the general rules a release in the form in which they can tell good from bad. */
import { releaseTargetAt } from '../../kubernetes/index.js'
import {
  canonicalText,
  sha256OfText,
  type Json,
  type JsonObject,
} from '../../../core/signing/index.js'
import { isList, isRecord, memberOf } from '../changes/differences.js'
import type { ConfigurationView, RiskEdit, PastChange, Subject } from '../subject.js'
import { isApproval, neededApprovals, releaseAt } from './changed-releases.js'

const subjects = new WeakMap<Subject, Subject>()

/**
 * A release becomes its objects, so that the same objects from another commit are the same value. The schemas of its
 * CRDs become digests: they are not settings, and would use up the limits of the rules.
 */
export function withReleasesAsSettings(subject: Subject): Subject {
  if (!writesRelease(subject)) return subject
  const known = subjects.get(subject) ?? {
    ...subject,
    edits: subject.edits.map(editOf),
    configuration: viewOf(subject.configuration),
    history: subject.history.map(pastOf),
  }
  subjects.set(subject, known)
  return known
}

const alone = new WeakMap<Subject, Subject>()

/** Also leaves out the approvals of a release's own images. They repeat the release, and are no further change. */
export function withoutImageApprovals(whole: Subject): Subject {
  const known = alone.get(whole)
  if (known !== undefined) return known
  const subject = withReleasesAsSettings(whole)
  const needed = neededApprovals(whole.edits)
  if (needed === undefined) return subject
  const edits = subject.edits.filter((edit) => !(isApproval(edit) && needed.has(edit.path)))
  const result = { ...subject, edits }
  alone.set(whole, result)
  return result
}

function writesRelease({ edits }: Pick<Subject, 'edits'>): boolean {
  return edits.some(({ path }) => releaseTargetAt(path) !== null)
}

function editOf(edit: RiskEdit): RiskEdit {
  const { path, before, after } = edit
  if (releaseTargetAt(path) === null) return edit
  return { path, before: settingsOf(path, before), after: settingsOf(path, after) }
}

/** Cached, because consecutive analyses see the same history. */
const pasts = new WeakMap<PastChange, PastChange>()

function pastOf(past: PastChange): PastChange {
  if (!writesRelease(past)) return past
  const known = pasts.get(past) ?? { ...past, edits: past.edits.map(editOf) }
  pasts.set(past, known)
  return known
}

function viewOf(configuration: ConfigurationView): ConfigurationView {
  return {
    valueAt: (path) => settingsOf(path, configuration.valueAt(path)),
    *under(prefix) {
      for (const [path, value] of configuration.under(prefix)) {
        yield [path, settingsOf(path, value) ?? value]
      }
    },
  }
}

const settings = new WeakMap<object, JsonObject>()

function settingsOf(path: string, value: Json | undefined): Json | undefined {
  const release = releaseAt(path, value)
  if (release === undefined) return value
  const known =
    settings.get(release) ??
    Object.fromEntries(
      Object.entries(release.objects).map(([key, object]) => [
        key,
        key.startsWith(definitions) ? withoutSchemas(object) : object,
      ]),
    )
  settings.set(release, known)
  return known
}

const definitions = 'CustomResourceDefinition.apiextensions.k8s.io/'

function withoutSchemas(definition: JsonObject): JsonObject {
  const spec = memberOf(definition, 'spec')
  const versions = isRecord(spec) ? memberOf(spec, 'versions') : undefined
  if (!isRecord(spec) || !isList(versions)) return definition
  const digested = (version: Json): Json => {
    if (!isRecord(version)) return version
    const { schema = null, additionalPrinterColumns = null, ...rest } = version
    const digest = sha256OfText(canonicalText([schema, additionalPrinterColumns]))
    return { ...rest, schema: `sha256:${digest}` }
  }
  return { ...definition, spec: { ...spec, versions: versions.map(digested) } }
}
