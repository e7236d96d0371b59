export default "by #/";
