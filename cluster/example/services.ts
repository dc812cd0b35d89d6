/** The services of the example cluster: two programs, each in staging and in production. */
import { hash } from 'node:crypto'
import path from 'node:path'
import type { Json } from '../../src/core/signing/index.js'
import type { LauncherFile } from '../../src/tasks/provisioning/launcher/index.js'

export interface ExampleService {
  readonly id: string
  readonly prefix: string
  readonly program: 'checkout' | 'mailer'
  /** Each replica listens this far above the first node's page, so that several example clusters can run at once. */
  readonly portOffsets: readonly number[]
  /** Further options of `exec`. */
  readonly options: readonly string[]
  readonly values: Readonly<Record<string, Json>>
  /** The name of its secret. */
  readonly secret?: string
}

export const checkoutImage = (version: string): string =>
  `registry.example/checkout:${version}@sha256:${hash('sha256', version)}`

/** No job deploys anything here, so both environments stay on this version, whatever is approved. */
const runs = ['--artifact', checkoutImage('1.4')]

/** The README has its reader try changes with this one. A stage needs a second replica to compare with. */
export const checkout: ExampleService = {
  id: 'checkout',
  prefix: '/prod/checkout/',
  program: 'checkout',
  portOffsets: [50, 54],
  options: [...runs, '--trial'],
  values: { currency: 'EUR', 'database/timeout_ms': 2000 },
}

export const flagName = 'flags/weekly-digest'

function mailer(id: string, prefix: string, portOffset: number, percent: number): ExampleService {
  const rules = [
    { match: { plan: 'pro' }, variant: 'on' },
    { percent, variant: 'on' },
  ]
  const flag = { variants: { on: true, off: false }, otherwise: 'off', rules }
  return {
    id,
    prefix,
    program: 'mailer',
    portOffsets: [portOffset],
    options: ['--serve', '127.0.0.1:0'],
    values: { sender: 'news@shop.example', [flagName]: flag },
    secret: 'smtp_password',
  }
}

export const mailerInProduction = mailer('mailer', '/prod/mailer/', 51, 10)

export const otherServices: readonly ExampleService[] = [
  mailerInProduction,
  mailer('mailer-staging', '/staging/mailer/', 52, 50),
  {
    ...checkout,
    id: 'checkout-staging',
    prefix: '/staging/checkout/',
    portOffsets: [53],
    values: { ...checkout.values, items: 30 },
  },
]

/** Returns the path of a file or folder that belongs to a service. */
export function placeOf({ directory }: LauncherFile, id: string, name: string): string {
  return path.join(directory, id, name)
}
