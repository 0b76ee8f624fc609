/** Shows a component whose module runs when it is first needed. */
import type { ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Failed, Loading } from './empty.tsx';

interface OnDemandProps<Props> {
  load: () => Promise<ComponentType<Props>>;
  props: Props;
}

export function OnDemand<Props extends object>({ load, props }: OnDemandProps<Props>) {
  const [{ View, error }, setLoaded] = useState<{ View?: ComponentType<Props>; error?: unknown }>({});
  useEffect(() => {
    load().then(
      (loaded) => setLoaded({ View: loaded }),
      (failure) => setLoaded({ error: failure }),
    );
  }, [load]);
  if (error) return <Failed error={error} retry={() => location.reload()} />;
  return View ? <View {...props} /> : <Loading />;
}
