/** Reports a version or an image that goes far back, or stops being pinned. */
import coerce from 'semver/functions/coerce.js'
import type SemVer from 'semver/classes/semver.js'
import validRange from 'semver/ranges/valid.js'
import type { RiskWording } from '../changes/wording.js'
import type { Severity } from '../subject.js'
import { anyOf, change, type ChangedSetting } from './changed-setting.js'

interface Reference {
  /** The image or package, or empty for a bare version. */
  readonly of: string
  readonly tag: string
  readonly hasDigest: boolean
}

const versionName =
  /(^| )(versions?|tag|images?|ref|revision|release|chart|runtime|firmware|build)$|^from$/
const packages = anyOf('dependencies | packages | requirements | versions | plugins | images')

export function checkVersion(setting: ChangedSetting): RiskWording | undefined {
  const { name, names, before, after } = setting
  if (before === undefined || Math.max(before.length, after.length) > 300) return undefined
  // What follows the colon of a URL is a port.
  if (/^\w+:\/\/[^/]*$/.test(before)) return undefined
  const old = referenceOf(before)
  const now = referenceOf(after)
  const isNamed = versionName.test(name) || packages.test(names.at(-2) ?? '')
  if (!isNamed && !/^v?\d+\.\d+\.\d+([-+]|$)/.test(old.tag)) return undefined
  if (/(^| )(tls|ssl|api) /.test(name) && !/^v?\d+$/.test(after)) return undefined
  const isBare = old.of !== '' && now.of === '' && now.tag === old.of
  const found =
    checkPin(old, isBare ? { ...now, tag: 'latest' } : now) ??
    (old.of === now.of ? checkDistance(old.tag, now.tag) : undefined)
  return found && change(setting, found)
}

/** Splits `registry:5000/app:1.2@sha256:...`, `package@1.2` and `package==1.2`, of which a settings reader leaves `=1.2`. */
function referenceOf(text: string): Reference {
  const [bare = '', digest] = text.replace(/^=/, '').split(/(?:^|@)sha256:/)
  const [, of = '', tag = bare] =
    /^(@?[a-z][\w./:-]*?)(?::|@|==|(?=[>~^]))([^/:@]+)$/i.exec(bare) ?? []
  return { of, tag, hasDigest: digest !== undefined }
}

const moving =
  /^(latest|stable|edge|main|master|head|trunk|develop|dev|nightly|next|canary|current|lts|release)(-[a-z]+)?$/i

function floats(tag: string): boolean {
  const isRange =
    /^[\^~>*]|\.[x*+]$|\|\|/.test(tag) &&
    validRange(tag.replace(/~[>=]/, '~').replace(/\+$/, 'x').replace(',', ' ')) !== null
  return isRange || moving.test(tag)
}

const isOpen = (tag: string): boolean => /^(\*|x|>[^<]*)$/.test(tag) || moving.test(tag)

function checkPin(old: Reference, now: Reference): RiskWording | undefined {
  const wasPinned = old.hasDigest || (/\d/.test(old.tag) && !floats(old.tag))
  const isLooser = wasPinned
    ? floats(now.tag)
    : floats(old.tag) && !isOpen(old.tag) && isOpen(now.tag)
  if (now.hasDigest || !(isLooser || old.hasDigest)) return undefined
  return {
    ruleId: 'version.floating',
    severity: 'medium',
    what: `${isLooser ? 'is not pinned' : 'drops the digest'}: what runs can change without an approval, and a rollback may not restore it`,
    advice: 'Name an exact version or a digest.',
  }
}

/** A hash that happens to start with digits is not a version. */
function versionOf(tag: string): SemVer | null {
  const digits =
    /^(?:[a-z]+[-_]?|[\^~=])?(\d{1,9}(?:\.\d{1,9}){0,2})(?=$|[-+_]|(?<=\.\d+)\.?[a-z])/i.exec(
      tag,
    )?.[1]
  const isHash = /^[0-9a-f]{6,}$/.test(tag) && !/^20\d{6}$/.test(tag)
  // Tools put 0.0.x in front of a build's name when there is no release to count from.
  if (digits === undefined || (isHash && /[a-f]/.test(tag)) || /^v?0\.0\.\d[-+]/.test(tag))
    return null
  const dated = /^\D*(20\d\d)-?(\d\d)-?(\d\d)(?!\d)/.exec(tag)?.slice(1).join('.')
  return coerce((dated ?? digits).replace(/\b0+(?=\d)/g, ''))
}

function back(what: string, severity: Severity = 'medium'): RiskWording {
  const advice = 'Check the number. Older code may not read data that newer code has written.'
  return { ruleId: 'version.back', severity, what, advice }
}

function checkDistance(before: string, after: string): RiskWording | undefined {
  const old = versionOf(before)
  const now = versionOf(after)
  if (old === null || now === null) return undefined
  const isDated = old.major >= 2000 && old.major < 2100
  // A build number has no major version, and another scheme of numbers cannot be compared.
  const isCounter = !isDated && !before.includes('.') && old.major > 30
  const isComparable =
    isDated === (now.major >= 2000 && now.major < 2100) &&
    before.includes('.') === after.includes('.')
  if (isComparable && now.compare(old) < 0) {
    const majors = old.major - now.major
    const minors = old.minor - now.minor
    // Going back to the previous release is the usual answer to a bad one.
    const isFar = isDated
      ? majors * 12 + minors > 6
      : isCounter
        ? majors > old.major / 5
        : majors > 1 || (majors === 1 ? old.minor > 0 : minors >= 4)
    return isFar ? back('goes far back') : back('goes back', 'low')
  }
  return undefined
}
