const CIRCLE = 'M8 1.75a6.25 6.25 0 1 0 .01 0z'

const PATHS = {
  cluster:
    'M8 1.5a2 2 0 1 0 .01 0zM3.2 10.2a2 2 0 1 0 .01 0zM12.8 10.2a2 2 0 1 0 .01 0zM7 5.3l-2.8 5M9 5.3l2.8 5M5.2 12.2h5.6',
  keys: 'M5 8a3 3 0 1 0 .01 0zM7.2 8.8L13.5 2.5M11.5 4.5l2 2',
  tables: 'M2 2.5h12v11H2zM2 6.2h12M2 9.8h12M6 6.2v7.3',
  queues: 'M2 4h7M2 8h7M2 12h7M11.5 5.5L14 8l-2.5 2.5',
  leases: `${CIRCLE}M8 4.5V8l2.3 1.5`,
  locks: 'M3.5 7h9v7h-9zM5.5 7V4.5a2.5 2.5 0 0 1 5 0V7',
  usage: 'M2 2h12v12H2zM8.5 2v12M8.5 9H14',
  activity: 'M1.5 8.5h3l2-5.5 3 10 2-4.5h3',
  ok: `${CIRCLE}M5.3 8.2l1.9 1.9 3.5-4`,
  warning: 'M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.01',
  critical: `${CIRCLE}M8 4.8v3.7M8 11v.01`,
  note: `${CIRCLE}M8 7.5v3.7M8 5v.01`,
  folder: 'M1.75 3h4.5l1.5 2h6.5v8H1.75z',
  value: 'M3.5 1.75h6l3 3v9.5h-9zM6 8h4M6 11h4',
  chevron: 'M6 4l4 4-4 4',
  download: 'M8 2v8M4.5 7L8 10.5 11.5 7M2.5 13.5h11',
  plus: 'M8 3v10M3 8h10',
  close: 'M4 4l8 8M12 4l-8 8',
  theme: 'M13.5 9.5a6 6 0 1 1-7-7 5.5 5.5 0 0 0 7 7z',
  edit: 'M2.5 13.5l.7-3.2L11 2.5 13.5 5l-7.8 7.8z',
}

export type IconName = keyof typeof PATHS

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class={`icon icon-${name}`} viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  )
}
