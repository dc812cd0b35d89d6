/** Reads the keys of an example cluster's people from its folder. */
import path from 'node:path'
import { readKeyFile } from '../../src/core/signing/key-file.js'
import type { BenchPeople } from './bench-cluster.js'

export async function readPeople(directory: string, clusterId: string): Promise<BenchPeople> {
  const keyOf = (person: string) => readKeyFile(path.join(directory, 'people', `${person}.key.pem`))
  const [alice, bob, carol] = await Promise.all([keyOf('alice'), keyOf('bob'), keyOf('carol')])
  return { clusterId, signers: { alice, bob, carol } }
}
