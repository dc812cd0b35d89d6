/**
 * The replicated state: typed tables, and the indexes derived from them. Every read and write of a command goes through
 * it. On a node, most of it is in the state store (docs/decisions/075-history-lies-on-the-disk.md).
 */
import { isOpen } from '../../approval/change-state.js'
import { epochPath } from '../../approval/recovery.js'
import type { Hex32, Path } from '../../approval/types.js'
import { recordHashHex } from '../../audit/state-map-proof.js'
import { invariant } from '../../../base/invariant.js'
import { spend } from '../../../base/pacing.js'
import type { Json } from '../../signing/json.js'
import type { Activation } from '../events.js'
import {
  ChangeIndex,
  DecisionIndex,
  IncidentIndex,
  RowsByChange,
  StageIndex,
} from './change-index.js'
import { ChangeList } from './change-list.js'
import { encodeContentRow } from './content-rows.js'
import { GovernanceIndex } from './governance-index.js'
import { GuardedMap } from './guarded-map.js'
import { encodeHead, type Head } from './head.js'
import { Journal } from './journal.js'
import { byChange, byNotAfter, bySubject } from './key-layout.js'
import { KeptChecks } from './kept-checks.js'
import { PassedRanges } from './passed-ranges.js'
import { RecordIndex } from './record-index.js'
import { RecordReader, type Unsaved } from './record-reader.js'
import {
  signedRows,
  treeRowId,
  type ChangeRow,
  type CheckpointRow,
  type CheckRow,
  type CommentRow,
  type DecisionRow,
  type DependentRow,
  type DetectionRow,
  type DrawRow,
  type EntryRow,
  type EpisodeRow,
  type EpochRow,
  type ExperienceRow,
  type KeyRow,
  type LogKeyRow,
  type MetaRow,
  type NodeRow,
  type NodeReportRow,
  type PersonRow,
  type QuotaRow,
  type RevisionRow,
  type RiskRow,
  type RulesRow,
  type Salted,
  type SeenRow,
  type SubjectRow,
  type TakenRow,
  type TallyRow,
  type TreeRow,
  type WriteRow,
} from './records.js'
import { SealedIndex } from './sealed-index.js'
import { SeenIndex } from './seen-index.js'
import { Table, type TableOptions } from './table.js'
import { WriteIndex } from './write-index.js'

const metaId = 'state'
const mebibyte = 1024 * 1024

function signed<Row extends Pick<RevisionRow, 'envelope' | 'detached'>>(
  tag: string,
): TableOptions<Row> {
  return { codec: signedRows(), layout: byChange(tag) }
}

const largeTransactionRecords = 64
/** The cost of one path through the state map, in the unit of base/pacing.ts. */
const mapPathBytes = 3072

export class State {
  readonly recordReader: RecordReader
  readonly recordIndex: RecordIndex
  readonly journal: Journal

  readonly meta: Table<MetaRow>
  readonly entries: Table<EntryRow>
  readonly writes: Table<WriteRow>
  readonly activations: Table<Activation & Salted>
  readonly changes: Table<ChangeRow>
  readonly revisions: Table<RevisionRow>
  readonly decisions: Table<DecisionRow>
  readonly comments: Table<CommentRow>
  readonly risks: Table<RiskRow>
  readonly checks: Table<CheckRow>
  readonly detections: Table<DetectionRow>
  readonly tallies: Table<TallyRow>
  readonly nodeReports: Table<NodeReportRow>
  readonly episodes: Table<EpisodeRow>
  readonly experience: Table<ExperienceRow>
  readonly seen: Table<SeenRow>
  readonly keys: Table<KeyRow>
  readonly people: Table<PersonRow>
  readonly quotas: Table<QuotaRow>
  readonly nodes: Table<NodeRow>
  readonly trees: Table<TreeRow>
  readonly checkpoints: Table<CheckpointRow>
  readonly subjects: Table<SubjectRow>
  readonly logKeys: Table<LogKeyRow>
  readonly rules: Table<RulesRow>
  readonly epochs: Table<EpochRow>
  readonly taken: Table<TakenRow>
  readonly draws: Table<DrawRow>
  readonly dependents: Table<DependentRow>

  readonly governance: GovernanceIndex
  readonly changeList: ChangeList
  readonly changeIndex: ChangeIndex
  readonly stageIndex: StageIndex
  readonly decisionIndex: DecisionIndex
  readonly commentIndex: RowsByChange<CommentRow>
  readonly riskIndex: RowsByChange<RiskRow>
  readonly detectionIndex: RowsByChange<DetectionRow>
  readonly tallyIndex: RowsByChange<TallyRow>
  readonly incidentIndex: IncidentIndex
  readonly sealedIndex: SealedIndex
  readonly seenIndex: SeenIndex
  readonly writeIndex: WriteIndex
  readonly passedRanges: PassedRanges
  readonly keptChecks: KeptChecks

  private readonly allTables: Table<never>[] = []
  private stateMap: GuardedMap | null = null

  /** Opens the stored state with this head, or creates an empty one without a head. */
  constructor(recordReader = new RecordReader(), head: Head | null = null) {
    const recordIndex = new RecordIndex(recordReader, head?.catalogue)
    const journal = new Journal(recordReader)
    this.recordReader = recordReader
    this.recordIndex = recordIndex
    this.journal = journal

    const table = <Row extends object>(
      name: string,
      options?: TableOptions<NoInfer<Row>>,
    ): Table<Row> => {
      const confirm = (key: string, hash: Hex32): void => {
        if (isProven(name)) this.stateMap?.verify(key, hash)
      }
      const made = new Table<Row>(name, { journal, recordIndex, recordReader, confirm }, options)
      this.allTables.push(made as unknown as Table<never>)
      return made
    }
    this.meta = table('meta')
    this.entries = table('entry', {
      cacheBytes: 4 * mebibyte,
      encode: encodeContentRow,
      isListedLate: true,
    })
    this.writes = table('write', { encode: encodeContentRow, isListedLate: true })
    this.activations = table('activation', { cacheBytes: 2 * mebibyte })
    this.changes = table('change', {
      layout: byChange('c'),
      cacheBytes: 2 * mebibyte,
      isReadSoon: true,
      // Every Tick reads the open changes.
      isResident: isOpen,
    })
    this.revisions = table('revision', signed('r'))
    this.decisions = table('decision', signed('d'))
    this.comments = table('comment', signed('m'))
    this.risks = table('risk', signed('k'))
    this.checks = table('check', signed('h'))
    this.detections = table('detection', signed('t'))
    this.tallies = table('tally', { layout: byChange('y') })
    this.nodeReports = table('word')
    this.episodes = table('episode')
    this.experience = table('experience')
    this.seen = table('seen', {
      layout: byNotAfter(),
      isDeletedUnread: true,
      cacheBytes: mebibyte / 8,
    })
    this.keys = table('key')
    this.people = table('person')
    this.quotas = table('quota')
    this.nodes = table('node')
    this.trees = table('tree')
    this.checkpoints = table('checkpoint')
    this.subjects = table('subject', {
      layout: bySubject(),
      cacheBytes: mebibyte / 8,
      isReadSoon: true,
    })
    this.logKeys = table('logKey')
    this.rules = table('rules')
    this.epochs = table('epoch')
    this.taken = table('taken')
    this.draws = table('draw')
    this.dependents = table('dependent', { layout: byChange('p') })

    // The map must be open first, because every row that is read is checked against it.
    if (head !== null && this.isAudited) this.followWith(GuardedMap.open(recordReader, head.digest))

    this.governance = new GovernanceIndex(this.entries, this.keys, this.meta)
    this.changeList = new ChangeList(this.changes, recordIndex)
    const moving = this.changeList.moving().flatMap((id) => this.changes.get(id) ?? [])
    this.changeIndex = new ChangeIndex(this.changes, moving)
    this.stageIndex = new StageIndex(this.changes, recordIndex, moving)
    this.decisionIndex = new DecisionIndex(this.decisions)
    this.commentIndex = new RowsByChange(this.comments)
    this.riskIndex = new RowsByChange(this.risks)
    this.detectionIndex = new RowsByChange(this.detections)
    this.tallyIndex = new RowsByChange(this.tallies)
    this.incidentIndex = new IncidentIndex(this.detections, this.changes, recordIndex)
    this.sealedIndex = new SealedIndex(this.revisions, recordIndex)
    this.seenIndex = new SeenIndex(this.seen, recordIndex)
    this.writeIndex = new WriteIndex(this.entries, this.writes, this.activations)
    this.passedRanges = new PassedRanges(this.entries)
    this.keptChecks = new KeptChecks(this.entries, this)

    if (head === null) return
    journal.digest.startFrom(head.digest)
    this.entries.notifyListeners('/sys/')
    this.keys.notifyListeners('')
    this.meta.notifyListeners('')
  }

  /** True once the audit log has begun. */
  get isAudited(): boolean {
    return this.trees.has(treeRowId)
  }

  get tree(): TreeRow {
    const row = this.trees.get(treeRowId)
    invariant(row !== undefined, 'The audit log has not begun.')
    return row
  }

  setTree(row: TreeRow): void {
    this.trees.put(treeRowId, row)
  }

  /** The number of times that the cluster was restored. */
  get epoch(): number {
    return Number(this.valueAt(epochPath) ?? 0)
  }

  get hasMap(): boolean {
    return this.stateMap !== null
  }

  get map(): GuardedMap {
    invariant(this.stateMap !== null, 'The state map is asked for before the audit log has begun.')
    return this.stateMap
  }

  /** Builds the state map, which then follows every commit. Call it outside a transaction. */
  beginMap(): void {
    const map = GuardedMap.empty(this.recordReader)
    for (const table of this.tables()) {
      if (!isProven(table.name)) continue
      for (const [key, value] of table.records()) map.follow(key, recordHashHex(key, value))
    }
    this.followWith(map)
  }

  /** Preloads the map pages that a large transaction will change. This can yield to other work; its commit cannot. */
  loadMapPages(): void {
    if (!this.recordReader.isStored) return
    for (const [table, key] of this.journal.touchedKeys(largeTransactionRecords)) {
      if (!isProven(table)) continue
      this.stateMap?.load(key)
      spend(`map ${key}`, mapPathBytes)
    }
  }

  private followWith(map: GuardedMap): void {
    this.stateMap = map
    this.journal.listen((table, key, hash) => {
      if (isProven(table)) map.follow(key, hash)
    })
  }

  /** Returns the derived data of the changed records. Call it outside a transaction. */
  unsaved(): Unsaved {
    if (!this.recordReader.isStored) return { writes: [], saved: () => undefined }
    this.recordReader.requireUndamaged()
    const digest = this.journal.digest.hex()
    const rows = this.allTables.map((table) => table.listChanged())
    const pages = this.recordIndex.unsaved()
    const map = this.stateMap?.unsaved(digest)
    const head = encodeHead({ digest, catalogue: this.recordIndex.top })
    return {
      writes: [...pages.writes, ...(map?.writes ?? []), head],
      saved: () => {
        for (const saved of rows) saved()
        pages.saved()
        map?.saved()
      },
    }
  }

  /** Verifies every stored record, one a step. Throws STORE_DAMAGED. */
  *verify(): Generator<void, void, undefined> {
    if (!this.recordReader.isStored) return
    for (const listed of this.recordIndex.ascending('')) {
      for (const table of this.allTables) table.verify(listed.key)
      yield
    }
  }

  /** Returns the id of the oldest certified checkpoint, if there are more than `kept`. */
  oldestCheckpoint(kept: number): string | undefined {
    const all = this.recordIndex.first(`${this.checkpoints.name}/`, kept + 1)
    return all.length <= kept ? undefined : this.checkpoints.firstIds('', 1)[0]
  }

  get stored(): MetaRow {
    const row = this.meta.get(metaId)
    invariant(row !== undefined, 'The state has no meta record.')
    return row
  }

  setMeta(change: Partial<MetaRow>): void {
    this.meta.put(metaId, { ...this.stored, ...change })
  }

  initialise(meta: MetaRow): void {
    this.meta.put(metaId, meta)
  }

  isInitialised(): boolean {
    return this.meta.get(metaId) !== undefined
  }

  get logTime(): number {
    return this.stored.logTime
  }

  /** Returns the log index of the path's last write, or 0 if it does not exist. */
  modRevision(path: string): number {
    return this.entries.get(path)?.modRevision ?? 0
  }

  /** Returns the value at a path if it is inline, as all values under `/sys/` are. */
  valueAt(path: Path): Json | undefined {
    const content = this.entries.get(path)?.content
    return content?.kind === 'value' ? content.value : undefined
  }

  /** Returns undefined if the change was never activated. */
  activationOf(change: Pick<ChangeRow, 'activation'> | undefined): Activation | undefined {
    return change?.activation === undefined ? undefined : this.activations.get(change.activation)
  }

  tables(): readonly Table<never>[] {
    return this.allTables
  }
}

/**
 * Reports whether a table's records are in the state map: the Merkle tree over all that the audit log determines. The
 * audit tree, its checkpoints and the restore document commit to the map, so they cannot be in it. The meta row and the
 * replay set change with entries that leave no audit record.
 */
export function isProven(table: string): boolean {
  return !unproven.has(table)
}

const unproven: ReadonlySet<string> = new Set(['meta', 'tree', 'checkpoint', 'seen', 'epoch'])
