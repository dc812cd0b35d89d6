/** Written by `npm run fit-prior`. Do not edit. */
export const codeChangeModel = {
  source: 'github.com/ZZR0/ISSTA21-JIT-DP at 5fbf45bb (MIT)',
  projects: ['jdt: 3279 changes', 'openstack: 22757 changes', 'qt: 23912 changes'],
  features: [
    'services',
    'folders',
    'files',
    'spread',
    'added',
    'removed',
    'size',
    'restores',
    'authors',
    'idleDays',
    'revisions',
    'experience',
    'recentExperience',
    'localExperience',
  ],
  weights: [
    -0.1033, 0.0917, 0.1137, 0.0414, 0.7233, 0.0529, -0.2096, 0.2235, 0.1849, -0.2262, 0.0419,
    -0.3581, 0.0715, 0.2756,
  ],
  bias: -1.4792,
  means: [
    0.808, 1.0022, 1.1388, 0.454, 2.7406, 1.9111, 7.2417, 0.2919, 2.9419, 3.9943, 4.5427, 6.6634,
    3.9442, 4.795,
  ],
  variances: [
    0.045, 0.1691, 0.3007, 0.2107, 2.2426, 2.1962, 3.0031, 0.1039, 1.1064, 2.6402, 2.2597, 3.6861,
    1.9629, 2.9266,
  ],
} as const
