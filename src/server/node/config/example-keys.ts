/**
 * The mark of an example cluster: a folder beside a node's genesis file, with the cluster's id and copies of the keys
 * of its people. Only `init --example` writes it. A node reads people's private keys from nowhere else.
 */
export const exampleKeys = { folder: 'example-keys', clusterIdFile: 'cluster-id' } as const
