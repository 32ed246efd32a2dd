import { render } from 'preact'
import { App } from './page/app.tsx'
import { followAddress } from './page/player.ts'

followAddress()
render(<App />, document.getElementById('app') ?? document.body)
