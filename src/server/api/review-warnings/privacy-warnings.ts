/** Names the readers that a change would stop by making the cluster private. */
import { decodeDocuments, isPrivacy, type Op, type Readers } from '../../../core/approval/index.js'
import type { ReaderFinding } from '../../../domain/queries/index.js'
import { readerName } from '../../../domain/cluster-health/index.js'

/** `isOpen` says which prefixes everybody may read, since everybody can see this review. */
export function warnOfGuests(
  ops: readonly Op[],
  guests: readonly ReaderFinding[],
  isOpen: (prefix: string) => boolean,
): readonly string[] {
  if (!readersIn(ops).some(isPrivacy)) return []
  const warnings = guests.map((guest) => `${placedName(guest)} ${whyItStops(guest, isOpen)}`)
  return [...new Set(warnings)]
}

function readersIn(ops: readonly Op[]): readonly Readers[] {
  const decoded = decodeDocuments(ops.filter(({ path }) => path.startsWith('/sys/readers/')))
  return (decoded.kind === 'refused' ? [] : decoded.documents).flatMap(({ kind, value }) =>
    kind === 'readers' && value !== 'deleted' ? value : [],
  )
}

function placedName(guest: ReaderFinding): string {
  const { through } = guest
  return readerName(guest) + (through === undefined ? '' : `, behind the edge ${through},`)
}

function whyItStops(
  { person, prefix = '/', isEdge }: ReaderFinding,
  isOpen: (prefix: string) => boolean,
): string {
  const invite = '`countersign invite NAME --kind service`'
  const place = isOpen(prefix) ? prefix : 'a restricted path'
  if (person !== undefined) {
    const next = `countersign invite ${person} --reads PREFIX`
    return `would stop: it reads ${place}, which is outside its scope. First add that: \`${next}\`.`
  }
  const next =
    isEdge === true || prefix === '/' ? invite : '`countersign invite NAME --reads PREFIX`'
  return `would stop: it reads ${place} without a key. First give it one: ${next}.`
}
