import { startServer, type ServerProcess } from './server-process.js'

export type WitnessProcess = ServerProcess & { readonly url: string; readonly vkey: string }

/** `config` is the path of its `witness.yaml`. */
export function startWitness(config: string): Promise<WitnessProcess> {
  return startServer(['witness', '--config', config])
}
