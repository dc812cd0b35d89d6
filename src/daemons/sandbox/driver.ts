/** The program inside the sandbox that starts commands and sends requests. It reads and writes lines of JSON. */
import type { Socket } from 'node:net'
import type { SandboxCommand, ListenAddress } from './types.js'

export type DriverOrder =
  | { readonly kind: 'ping' }
  | { readonly kind: 'start'; readonly command: SandboxCommand }
  | { readonly kind: 'kill'; readonly started: number }
  | { readonly kind: 'request'; readonly url: string }
  | { readonly kind: 'read'; readonly path: string }
  | { readonly kind: 'listen'; readonly address: ListenAddress }
  /** Waits for bytes from any connection. Here and in `send`, a connection ends where `data` is absent. */
  | { readonly kind: 'receive' }
  | { readonly kind: 'send'; readonly connection: number; readonly data?: string }

/** Output, a file or a body is cut to about this many characters. */
export const textLengthMax = 65_536

/** This function is passed on as text, so it can use nothing else of this module. */
function drive(lengthMax: number): void {
  const fs = process.getBuiltinModule('node:fs')
  const { spawn, execFileSync } = process.getBuiltinModule('node:child_process')
  const half = lengthMax / 2
  const gap = '\n[...]\n'
  const enders = new Map<number, () => void>()
  const unsent = new Map<number, object>()
  const sockets: Socket[] = []
  const received: { readonly connection: number; readonly data?: string }[] = []
  let onReceived = (): void => undefined

  const send = (message: object): boolean => process.stdout.write(`${JSON.stringify(message)}\n`)
  const cut = (text: string): string =>
    text.length > lengthMax + gap.length ? text.slice(0, half) + gap + text.slice(-half) : text

  function sendOutput(): void {
    for (const [id, texts] of unsent) send({ id, ...texts })
    unsent.clear()
  }

  /** Node's own pipes are sockets, on which a program cannot open /dev/stdout. */
  function openPipe(file: string, onText: (text: string) => void): number {
    const fd = fs.openSync(file, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK)
    const writer = fs.openSync(file, 'w')
    fs.unlinkSync(file)
    const { Socket } = process.getBuiltinModule('node:net')
    new Socket({ fd, writable: false }).setEncoding('utf8').on('data', onText)
    return writer
  }

  function start(
    id: number,
    { program, parameters, folder, variables }: SandboxCommand,
  ): Promise<object> {
    const texts = { output: '', stdout: '' }
    const files = [`/.stdout-${id}`, `/.stderr-${id}`]
    fs.mkdirSync(folder, { recursive: true })
    execFileSync('mkfifo', files)
    const pipes = files.map((file, at) =>
      openPipe(file, (text) => {
        texts.output = cut(texts.output + text)
        if (at === 0) texts.stdout = cut(texts.stdout + text)
        unsent.set(id, texts)
      }),
    )
    return new Promise<object>((resolve, reject) => {
      const child = spawn(program, parameters, {
        cwd: folder,
        env: variables,
        detached: true,
        stdio: ['ignore', ...pipes],
      })
      enders.set(id, () => child.pid !== undefined && process.kill(-child.pid, 'SIGKILL'))
      child.once('error', reject)
      // A daemon keeps the pipes open. One more iteration of the event loop reads what is in them.
      child.once('exit', (code, signal) =>
        setImmediate(() => setImmediate(resolve, signal === null ? { code } : { signal })),
      )
    }).finally(() => pipes.forEach((pipe) => fs.closeSync(pipe)))
  }

  function request(id: number, url: string): Promise<object> {
    const { get } = url.startsWith('https:')
      ? process.getBuiltinModule('node:https')
      : process.getBuiltinModule('node:http')
    return new Promise((resolve, reject) => {
      const sent = get(url, { agent: false, rejectUnauthorized: false }, (response) => {
        let body = ''
        const finish = (): void => {
          const { location, 'content-type': contentType } = response.headers
          resolve({
            status: response.statusCode,
            body: body.slice(0, lengthMax),
            location,
            contentType,
          })
          sent.destroy()
        }
        response.setEncoding('utf8').on('end', finish).on('error', reject)
        response.on('data', (text: string) => {
          body += text
          if (body.length >= lengthMax) finish()
        })
      })
      sent.on('error', reject).on('close', () => enders.delete(id))
      enders.set(id, () => sent.destroy())
    })
  }

  function read(file: string): object {
    if (!fs.statSync(file).isFile()) return {}
    const fd = fs.openSync(file, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK)
    const part = (position: number, length: number): string => {
      const bytes = Buffer.alloc(length)
      return bytes.toString('utf8', 0, fs.readSync(fd, bytes, 0, length, position))
    }
    try {
      const { size } = fs.fstatSync(fd)
      return {
        text: size > lengthMax ? part(0, half) + gap + part(size - half, half) : part(0, lengthMax),
      }
    } finally {
      fs.closeSync(fd)
    }
  }

  function listen(address: ListenAddress): Promise<object> {
    const server = process.getBuiltinModule('node:net').createServer((socket) => {
      const connection = sockets.push(socket) - 1
      const note = (bytes?: Buffer): void => {
        received.push({ connection, ...(bytes && { data: bytes.toString('base64') }) })
        socket.pause()
        onReceived()
      }
      socket.on('data', note).on('error', () => undefined)
      socket.on('close', () => note())
    })
    return new Promise((resolve, reject) => {
      server.on('error', reject).listen(address, () => resolve({}))
    })
  }

  async function receive(): Promise<object> {
    if (received.length === 0) await new Promise<void>((resolve) => (onReceived = resolve))
    const [next = { connection: -1 }] = received.splice(0, 1)
    sockets[next.connection]?.resume()
    return next
  }

  function sendTo(socket: Socket | undefined, data: string | undefined): Promise<object> {
    return new Promise((resolve) => {
      if (data === undefined) socket?.end()
      if (data === undefined || socket === undefined) resolve({})
      else socket.write(data, 'base64', () => resolve({}))
    })
  }

  async function obey(id: number, order: DriverOrder): Promise<object> {
    if (order.kind === 'start') return start(id, order.command)
    if (order.kind === 'request') return request(id, order.url)
    if (order.kind === 'read') return read(order.path)
    if (order.kind === 'listen') return listen(order.address)
    if (order.kind === 'receive') return receive()
    if (order.kind === 'send') return sendTo(sockets[order.connection], order.data)
    if (order.kind === 'kill') enders.get(order.started)?.()
    return {}
  }

  setInterval(() => {
    if (process.stdout.writableLength === 0) sendOutput()
  }, 100)
  // Without a listener, this signal would open Node's debugger.
  process.on('SIGUSR1', () => undefined)
  process
    .getBuiltinModule('node:readline')
    .createInterface(process.stdin)
    .on('line', (line) => {
      const { id, order } = JSON.parse(line) as { id: number; order: DriverOrder }
      void obey(id, order)
        .catch((thrown: unknown) => {
          const { message, code } = thrown as NodeJS.ErrnoException
          return { error: message || code }
        })
        .then((result) => {
          sendOutput()
          send({ id, result })
        })
    })
}

export const driverSource = `(${drive.toString()})(${textLengthMax})`
