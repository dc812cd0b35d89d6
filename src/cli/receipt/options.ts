import { Option } from 'commander'

export function levelOption(): Option {
  const what = 'signed by one node, by a majority of the nodes, or also by external witnesses'
  return new Option('--level <level>', what).choices(['promised', 'certified', 'witnessed'])
}

export function provenOption(): Option {
  return new Option('--proven', 'accept only values whose receipt is valid for genesis.json')
}
