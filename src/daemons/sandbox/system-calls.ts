/** The seccomp filter that bubblewrap installs. It covers what namespaces leave open. */
import { constants } from 'node:os'

/** A call's number on x64 and, if it exists there, on arm64. */
type Calls = Readonly<Record<string, readonly number[]>>

const refused: Calls = {
  // The kernel's keyrings are inherited from the unit.
  add_key: [248, 217],
  request_key: [249, 218],
  keyctl: [250, 219],
  // These hold memory that is counted for no process.
  memfd_create: [319, 279],
  memfd_secret: [447, 447],
  msgget: [68, 186],
  // These reach into other processes or far into the kernel.
  ptrace: [101, 117],
  process_vm_writev: [311, 271],
  pidfd_getfd: [438, 438],
  syslog: [103, 116],
  bpf: [321, 280],
  perf_event_open: [298, 241],
  userfaultfd: [323, 282],
  io_uring_setup: [425, 425],
}

/** These succeed and do nothing. */
const ignored: Calls = {
  // A trial keeps its cores and its priority, and does not flush the host's disks.
  sched_setaffinity: [203, 122],
  ioprio_set: [251, 30],
  sync: [162, 81],
  syncfs: [306, 267],
  // A lock on a mounted file would also hold on the host.
  flock: [73, 32],
  // Servers that start as root give up privileges with these. In a trial they have none.
  setuid: [105, 146],
  setgid: [106, 144],
  setreuid: [113, 145],
  setregid: [114, 143],
  setresuid: [117, 147],
  setresgid: [119, 149],
  setgroups: [116, 159],
  chroot: [161, 51],
  chown: [92],
  lchown: [94],
  fchown: [93, 55],
  fchownat: [260, 54],
}

const architectures = [
  { name: 'x64', audit: 0xc000003e, socket: 41, fcntl: 72 },
  { name: 'arm64', audit: 0xc00000b7, socket: 198, fcntl: 25 },
]
/** These families stay within a network namespace. AF_VSOCK, for one, does not. */
const socketFamilies = { AF_UNIX: 1, AF_INET: 2, AF_INET6: 10, AF_NETLINK: 16 }
const lockCommands = {
  F_SETLK: 6,
  F_SETLKW: 7,
  F_OFD_SETLK: 37,
  F_OFD_SETLKW: 38,
  F_SETLEASE: 1024,
}
/** The offsets in `struct seccomp_data`. */
const offsets = { call: 0, architecture: 4, firstArgument: 16, secondArgument: 24 }
const firstX32Call = 0x40000000

/** This is `struct sock_filter`. */
type Instruction = readonly [code: number, skipIfTrue: number, skipIfFalse: number, value: number]

const load = (offset: number): Instruction => [0x20, 0, 0, offset]
const allow: Instruction = [0x06, 0, 0, 0x7fff0000]
const answer = (errno: number): Instruction => [0x06, 0, 0, 0x00050000 + errno]
const ifEqual = (value: number | undefined, then: readonly Instruction[]): Instruction[] =>
  value === undefined ? [] : [[0x15, 0, then.length, value], ...then]
const ifAtLeast = (value: number, then: Instruction): Instruction[] => [[0x35, 0, 1, value], then]

export function buildFilter(): Buffer {
  const column = architectures.findIndex(({ name }) => name === process.arch)
  const architecture = architectures[column]
  if (architecture === undefined) throw new Error('Trials need an x64 or arm64 processor.')
  const missing = answer(constants.errno.ENOSYS)
  const program = [
    load(offsets.architecture),
    ...ifEqual(architecture.audit, [
      load(offsets.call),
      ...ifAtLeast(firstX32Call, missing),
      ...Object.values(refused).flatMap((numbers) => ifEqual(numbers[column], [missing])),
      ...Object.values(ignored).flatMap((numbers) => ifEqual(numbers[column], [answer(0)])),
      ...ifEqual(architecture.socket, [
        load(offsets.firstArgument),
        ...Object.values(socketFamilies).flatMap((family) => ifEqual(family, [allow])),
        answer(constants.errno.EAFNOSUPPORT),
      ]),
      ...ifEqual(architecture.fcntl, [
        load(offsets.secondArgument),
        ...Object.values(lockCommands).flatMap((command) => ifEqual(command, [answer(0)])),
      ]),
      allow,
    ]),
    missing,
  ]
  const bytes = Buffer.alloc(8 * program.length)
  for (const [at, [code, skipIfTrue, skipIfFalse, value]] of program.entries()) {
    bytes.writeUInt16LE(code, 8 * at)
    bytes.set([skipIfTrue, skipIfFalse], 8 * at + 2)
    bytes.writeUInt32LE(value, 8 * at + 4)
  }
  return bytes
}
