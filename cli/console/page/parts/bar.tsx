/** A share of a capacity, as a bar with its figure. */

interface BarProps {
  label: string;
  /** from 0 to 1 */
  share: number;
  /** from 0 to 1: a mark on the bar */
  reserved?: number | undefined;
  text: string;
}

const width = (share: number) => ({ width: `${Math.min(1, Math.max(0, share || 0)) * 100}%` });

export const Bar = ({ label, share, reserved, text }: BarProps) => (
  <div class={share >= 0.9 ? 'bar is-high' : 'bar'}>
    <span>{label}</span>
    <span>{text}</span>
    <div class="bar-track">
      <div class="bar-used" style={width(share)} />
      {reserved ? (
        <div
          class="bar-reserved"
          style={width(reserved)}
          title={`${Math.round(reserved * 100)} % reserved`}
        />
      ) : null}
    </div>
  </div>
);
