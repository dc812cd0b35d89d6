/** Reads a sandbox's processes from the /proc of its outer namespace, which they cannot reach. */
import { listFolder, numberAt, readText } from '../../host-files.js'

export interface TrialProcess {
  readonly folder: string
  readonly session: number
  readonly threads: number
  /** This includes the children that it has waited for. */
  readonly cpuMs: number
  /** Pages that it shares with others count in full. */
  readonly bytes: number
  /** Whether it is alive, and neither bubblewrap's init nor the driver. */
  readonly isCommand: boolean
}

const driverId = 2
/** /proc counts processor time in hundredths of a second. */
const msPerClockTick = 10

/** The fields of a `stat` file from the state on. The name before it may hold any character. */
function fieldsOf(folder: string): string[] {
  const text = readText(`${folder}/stat`)
  return text.slice(text.lastIndexOf(')') + 2).split(' ')
}

const bytesAt = (table: string, rows: readonly string[]): number =>
  rows.reduce((sum, row) => sum + 1024 * numberAt(table, row), 0)

export function listProcesses(proc: string): TrialProcess[] {
  return listFolder(proc).flatMap(({ name: id }) => {
    if (!/^\d+$/.test(id)) return []
    const folder = `${proc}/${id}`
    const status = readText(`${folder}/status`)
    const innerId = /\nNSpid:\t\d+\t(\d+)/.exec(status)?.[1]
    if (innerId === undefined) return []
    const fields = fieldsOf(folder)
    const threads = Number(fields[17] ?? 0)
    const isZombie = fields[0] === 'Z'
    // If the first thread has ended, only the others show the memory.
    const memory = isZombie
      ? readText(
          `${folder}/task/${listFolder(`${folder}/task`).find(({ name }) => name !== id)?.name ?? id}/status`,
        )
      : status
    return {
      folder,
      session: Number(fields[3]),
      threads,
      cpuMs: fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks) * msPerClockTick, 0),
      bytes: bytesAt(memory, ['RssAnon', 'RssShmem', 'VmSwap', 'VmPTE']),
      isCommand: Number(innerId) > driverId && (!isZombie || threads > 1),
    }
  })
}

/** Divides shared pages among their processes. The kernel takes much longer for this figure. */
export function proportionalBytesOf({ folder, bytes }: TrialProcess): number {
  const pages = bytesAt(readText(`${folder}/smaps_rollup`), ['Pss_Anon', 'Pss_Shmem', 'SwapPss'])
  return pages === 0 ? bytes : pages + bytesAt(readText(`${folder}/status`), ['VmPTE'])
}

/** Whether one of its threads wants a core or waits for the disk. */
export const wantsToRun = ({ folder }: TrialProcess): boolean =>
  listFolder(`${folder}/task`).some(({ name }) =>
    /[RD]/.test(fieldsOf(`${folder}/task/${name}`)[0] ?? ''),
  )
